package server

import (
	"io"
	"path/filepath"

	"roster/server/nightly"
)

// newNightly returns the saver of the member's nightly snapshots.
func (m *Member) newNightly() *nightly.Saver {
	return &nightly.Saver{
		Folder:  nightly.Folder{Dir: filepath.Join(m.cfg.Dir, "nightly"), Cluster: m.identity.ClusterName},
		Current: m.currentSnapshot, Now: m.cfg.Clock, Log: m.log,
	}
}

// currentSnapshot returns nil while the member's state may be out of date.
func (m *Member) currentSnapshot() io.WriterTo {
	if m.currentRecord(m.identity.ID) == nil || !m.leader.HasLeader() || m.raft.CatchingUp() {
		return nil
	}
	return m.machine.Snapshot()
}
