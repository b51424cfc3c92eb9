package agent

import (
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"roster/agent/internal/jsonfile"
	"roster/internal/frozen"
)

func TestTheSetAndTheDrainsOfEachReleaseAreReadWhole(t *testing.T) {
	for _, fixtures := range frozen.Schemas(t, "..") {
		for _, was := range frozen.Host(t, fixtures, "/var/lib/roster/agent/set") {
			read, err := decodeCache([]byte(was))
			if err != nil || len(read.set.GetAssignments()) == 0 {
				t.Fatalf("%v, %v", read.set, err)
			}
			now, _ := encodeCache(read)
			for i, line := range strings.Split(strings.TrimSpace(was), "\n")[1:] {
				if err := frozen.Keeps(line, strings.Split(string(now), "\n")[i+1]); err != nil {
					t.Error(err)
				}
			}
		}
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
