package versions

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"roster/integration/rig/frozen"
	v1 "roster/proto/roster/v1"
)

// Agents store these files since schema 2.
func TestTheVersionsAndThePermitOfEachReleaseAreReadWhole(t *testing.T) {
	const daemons = "/var/lib/roster/agent/daemons/*/"
	sinceSchema2 := frozen.Schemas(t, "../../..")[1:]
	frozen.ReadsWhole[record](t, sinceSchema2, daemons+"version.json")
	for _, fixtures := range sinceSchema2 {
		for path, was := range frozen.Host(t, fixtures, daemons+"store-use.json") {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, filepath.Base(path)), []byte(was), 0o600); err != nil {
				t.Fatal(err)
			}
			var stored struct{ Store string }
			if err := json.Unmarshal([]byte(was), &stored); err != nil {
				t.Fatal(err)
			}
			var read *v1.StoreUse
			NewPermit(dir, stored.Store, func(use *v1.StoreUse) { read = use })
			if lost := frozen.Keeps(was, protojson.Format(read)); lost != nil || !read.GetAdmitted() {
				t.Error(path, read, lost)
			}
		}
	}
}
