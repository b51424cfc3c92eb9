package worker

import (
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"roster/agent/host/jsonfile"
	"roster/integration/rig/frozen"
)

func TestTheDrainsOfEachReleaseAreReadWhole(t *testing.T) {
	for _, fixtures := range frozen.Schemas(t, "../..") {
		for _, was := range frozen.Host(t, fixtures, "/var/lib/roster/agent/daemons/*/drains") {
			path := filepath.Join(t.TempDir(), "drains")
			if err := os.WriteFile(path, []byte(was), 0o600); err != nil {
				t.Fatal(err)
			}
			read := jsonfile.ReadMap[drainStart](path, slog.New(slog.DiscardHandler))
			now, err := json.Marshal(read.Values)
			if lost := frozen.Keeps(was, string(now)); err != nil || lost != nil {
				t.Error(err, lost)
			}
		}
	}
}
