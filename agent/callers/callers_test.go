package callers

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	v1 "roster/proto/roster/v1"
)

func ack(epoch, index uint64, balancers ...string) *v1.HeartbeatAck {
	return &v1.HeartbeatAck{HasLeader: true, Callers: &v1.Callers{Epoch: epoch, Index: index, Balancers: balancers}}
}

func TestTheNewestCallersOutlastTheAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var known *Known
		restart := func() {
			var err error
			if known, err = Load(dir); err != nil {
				t.Fatal(err)
			}
		}
		hear := func(a *v1.HeartbeatAck) {
			if err := known.Hear(a); err != nil {
				t.Fatal(err)
			}
		}
		want := func(balancers string, isCurrent bool) {
			t.Helper()
			if got, current := known.Now(); fmt.Sprint(got.Balancers) != balancers || current != isCurrent {
				t.Fatalf("got %v and %t, want %s and %t", got, current, balancers, isCurrent)
			}
		}

		restart()
		want("[]", false)
		hear(ack(1, 10, "10.0.0.10", "10.0.0.9", "127.0.0.1"))
		want("[10.0.0.9 10.0.0.10]", true)
		time.Sleep(time.Minute)
		want("[10.0.0.9 10.0.0.10]", false)

		restart()
		hear(ack(1, 9))
		hear(&v1.HeartbeatAck{HasLeader: true})
		want("[10.0.0.9 10.0.0.10]", false)
		hear(ack(2, 3))
		want("[]", true)
		restart()
		want("[]", false)
	})
}
