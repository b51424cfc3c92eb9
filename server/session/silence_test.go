package session

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"
)

// The transport still works, but the agent does not. So the connection does not break
// by itself.
func TestAHalfOpenSessionIsEndedByItsSilence(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a, other := d.agent("n", "imap"), d.agent("other", "imap")
		a.set()
		other.set()
		for range 2 * maxMissedHeartbeats {
			time.Sleep(beat)
			other.beat(1)
			other.heard()
		}
		if seen := d.hub.Sessions(); len(seen) != 1 || seen[0].Node != "other" {
			t.Fatalf("sessions: %v", seen)
		}
		a.failsWith(codes.Unavailable, "SILENT")
	})
}

func TestASessionOutlivesHeartbeatsThatComeLate(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a := d.agent("n", "imap")
		a.set()
		for range 20 {
			time.Sleep((maxMissedHeartbeats - 1) * beat)
			a.beat(1)
			if a.next().GetAck() == nil {
				t.Fatalf("ended: %v", a.ended())
			}
		}
	})
}
