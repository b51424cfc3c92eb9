package session

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"
)

func TestABusyMemberSendsHandshakesOnAndTakesMoreLater(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		const burst, rate = 5, 10
		hub := newHub(t, d.Log, d.Machine)
		hub.handshakes = newRateLimiter(time.Second/rate, burst)
		admitted := func(tries int) (n int) {
			for range tries {
				a := d.open(hub, hello("n", "imap"))
				if a.next().GetWelcome() != nil {
					n++
					a.stream.cancel()
					_ = a.ended() // the test has cancelled it
					continue
				}
				a.failsWith(codes.Unavailable, "BUSY")
			}
			return n
		}
		if n := admitted(4 * burst); n != burst {
			t.Errorf("%d handshakes at once, the burst is %d", n, burst)
		}
		time.Sleep(300 * time.Millisecond)
		if n := admitted(4 * burst); n != 3 {
			t.Errorf("%d more after 0.3 s at %d a second", n, rate)
		}
		time.Sleep(time.Hour)
		if n := admitted(4 * burst); n != burst {
			t.Errorf("%d at once after an hour of peace, the burst is %d", n, burst)
		}
	})
}

func TestSessionsThatGoOnAreNotBoundByTheHandshakesOfOthers(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		d.hub.handshakes = newRateLimiter(time.Second, 1)
		a := d.agent("n", "imap")
		a.set()
		for range 10 {
			d.open(d.hub, hello("m", "imap")).failsWith(codes.Unavailable, "BUSY")
			a.beat(1)
			if a.next().GetAck() == nil {
				t.Fatal("a heartbeat was not answered")
			}
		}
	})
}
