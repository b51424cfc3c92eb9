package setfile

import (
	"strings"
	"testing"

	"roster/integration/rig/frozen"
)

func TestTheSetOfEachReleaseIsReadWhole(t *testing.T) {
	for _, fixtures := range frozen.Schemas(t, "../../..") {
		for _, was := range frozen.Host(t, fixtures, "/var/lib/roster/agent/set") {
			read, err := decode([]byte(was))
			if err != nil || len(read.Set.GetAssignments()) == 0 {
				t.Fatalf("%v, %v", read.Set, err)
			}
			now, _ := encode(read)
			for i, line := range strings.Split(strings.TrimSpace(was), "\n")[1:] {
				if err := frozen.Keeps(line, strings.Split(string(now), "\n")[i+1]); err != nil {
					t.Error(err)
				}
			}
		}
	}
}
