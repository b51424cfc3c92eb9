package raftnode

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/uuid"
)

func TestAMissingFileGivesAnInstruction(t *testing.T) {
	c := newCluster(t, func(cfg *Config) { cfg.SnapshotThreshold = 1 })
	for range 10 {
		c.write("k", "1")
		c.write("k", "2")
	}
	m := c.members[0]
	_, _, err := m.node.Snapshot(ctxFor(t))
	must(t, err)
	must(t, m.halt())
	identity := filepath.Join(m.dir, identityName)

	t.Run("member.json", func(t *testing.T) {
		must(t, os.Rename(identity, identity+".kept"))
		defer func() { must(t, os.Rename(identity+".kept", identity)) }()
		_, err := Load(m.dir)
		wantError(t, err, ErrDamaged, identityName, logName, "from a backup", "roster join")
	})
	t.Run("member.json of another cluster", func(t *testing.T) {
		other := m.identity
		other.ClusterID = uuid.NewString()
		must(t, other.write(m.dir))
		defer func() { must(t, m.identity.write(m.dir)) }()
		clone := *m
		clone.identity = other
		err := clone.tryStart()
		if err == nil {
			err = clone.end()
		}
		wantError(t, err, ErrDamaged, identityName, "another cluster")
	})
	t.Run("snapshots", func(t *testing.T) {
		must(t, os.RemoveAll(filepath.Join(m.dir, snapshotsName)))
		err := m.tryStart()
		if err == nil {
			err = m.end()
		}
		wantError(t, err, ErrDamaged, snapshotsName, "roster join")
	})
}

func TestAFolderThatWasNeverUsedIsNoLostMember(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "m")
	_, err := Init(dir, initOptions(t))
	must(t, err)
	must(t, os.Remove(filepath.Join(dir, identityName)))
	_, err = Load(dir)
	wantError(t, err, ErrNoMember)
	_, err = Init(dir, initOptions(t))
	wantError(t, err, ErrDirNotEmpty, "did not end", "move "+dir+" away")
}

func TestAMemberFileOfANewerVersionIsNotCalledDamaged(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "m")
	want, err := Init(dir, initOptions(t))
	must(t, err)
	path := filepath.Join(dir, identityName)
	content, err := os.ReadFile(path)
	must(t, err)

	must(t, os.WriteFile(path, bytes.Replace(content, []byte("{"), []byte(`{"new_field": [1],`), 1), 0o600))
	if got, err := Load(dir); err != nil || got != want {
		t.Errorf("with a new field: got %v, %v", got, err)
	}
	must(t, os.WriteFile(path, []byte(`{"id": {"random": "7f"}, "format": 2}`), 0o600))
	_, loaded := Load(dir)
	_, recovered := OpenRecovery(dir)
	_, initialised := Init(dir, initOptions(t))
	for _, err := range []error{loaded, recovered, initialised} {
		if !errors.Is(err, ErrNewerFormat) || errors.Is(err, ErrDamaged) {
			t.Errorf("with a new format: %v", err)
		}
	}
}
