package raftnode

import (
	"fmt"
	"os"
	"path/filepath"

	"roster/fsm"
	"roster/server/nightly"
)

// SnapshotOfSchema returns the path of the snapshot that a member keeps when its cluster leaves a schema.
func SnapshotOfSchema(dir string, schema uint32) string {
	return filepath.Join(dir, fmt.Sprintf("schema-%d.snapshot", schema))
}

// keepOldSchema saves the state from before a change, if the change has raised the schema. An older release
// can restore only that state, and a schema may rise before anybody has made a backup.
func (r *replica) keepOldSchema(before *fsm.Snapshot) {
	was := before.Schema()
	if was == 0 || r.machine.State().Cluster().GetSchema() <= was {
		return
	}
	path := SnapshotOfSchema(r.dir, was)
	if _, err := os.Stat(path); err == nil { // the member replays its log after a restart
		return
	}
	if err := nightly.Write(path, before); err != nil {
		r.log.Warn("the state from before the new schema was not saved", "file", path, "error", err)
	}
}
