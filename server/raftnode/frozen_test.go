package raftnode

import (
	"encoding/hex"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"roster/fsm"
	"roster/integration/rig/frozen"
)

func TestTheDataFoldersAndTheSnapshotOfEachReleaseOpenWhole(t *testing.T) {
	for _, fixtures := range frozen.Schemas(t, "../..") {
		var want struct {
			Hash string `json:"state_hash"`
		}
		summary, err := os.ReadFile(filepath.Join(fixtures, "snapshot.json"))
		must(t, err)
		must(t, json.Unmarshal(summary, &want))
		states := map[string]*fsm.Machine{"snapshot": fsm.New(), "m1": fsm.New(), "m2": fsm.New()}
		snapshot, err := os.Open(filepath.Join(fixtures, "snapshot"))
		must(t, err)
		defer snapshot.Close()
		must(t, states["snapshot"].Restore(snapshot))

		// m1 has a snapshot and a log, m2 only a log.
		root, files := t.TempDir(), frozen.Host(t, fixtures, "/var/lib/roster/m[12]/*")
		maps.Copy(files, frozen.Host(t, fixtures, "/var/lib/roster/m1/snapshots/*/*"))
		for path, content := range files {
			path = filepath.Join(root, strings.TrimPrefix(path, "/var/lib/roster"))
			must(t, os.MkdirAll(filepath.Dir(path), 0o700))
			must(t, os.WriteFile(path, []byte(content), 0o600))
		}
		for _, name := range []string{"m1", "m2"} {
			dir := filepath.Join(root, name)
			identity, err := Load(dir)
			must(t, err)
			must(t, identity.write(dir))
			written, err := os.ReadFile(filepath.Join(dir, identityName))
			must(t, err)
			// The release can read the file again, since even its checksum is the same.
			must(t, frozen.Keeps(files["/var/lib/roster/"+name+"/"+identityName], string(written)))
			var stores dataFiles
			must(t, stores.openStores(dir, hclog.NewNullLogger()))
			_, err = replay(states[name], stores.log, stores.snapshots)
			must(t, err)
			must(t, stores.release())
		}
		for name, m := range states {
			if got := hex.EncodeToString(m.State().Hash()); got != want.Hash {
				t.Errorf("%s of %s has the state %s, and had %s; this needs a schema", name, fixtures, got, want.Hash)
			}
		}
	}
}
