package supervisor

import (
	"encoding/json"
	"testing"

	"roster/integration/rig/frozen"
)

func TestTheRecordOfEachDriverOfEachReleaseIsReadWhole(t *testing.T) {
	for _, fixtures := range frozen.Schemas(t, "../../..") {
		for path, was := range frozen.Host(t, fixtures, "/var/lib/roster/agent/daemons/*/daemon.json") {
			var read record
			err := json.Unmarshal([]byte(was), &read)
			now, _ := json.Marshal(read)
			if lost := frozen.Keeps(was, string(now)); err != nil || lost != nil || read.Serving == nil {
				t.Error(path, err, lost)
			}
		}
	}
}
