package session

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
)

func TestAnOldAgentIsRefusedWithTheStepAndChangesNothing(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		d.Register("known", "imap")
		d.Register("taken", "imap")
		before := d.Machine.State().Index()
		stranger := hello("taken", "imap")
		stranger.Instance = "another"
		for _, old := range []*v1.Hello{hello("known", "imap"), hello("new", "imap"), stranger} {
			old.Capability = LeastCapability - 1
			a := d.open(d.hub, old)
			if m := a.next(); m != nil {
				t.Fatalf("%s got %v", old.GetNode(), m)
			}
			if err := a.ended(); status.Code(err) != codes.FailedPrecondition || client.Reason(err) != reasons.AgentsTooOld || !strings.Contains(err.Error(), "fix: install") {
				t.Errorf("%s: %v", old.GetNode(), err)
			}
		}
		if d.Machine.State().Index() != before {
			t.Error("a refused agent has changed the state")
		}
		if got := d.hub.RefusedNodes(); !slices.Equal(got, []string{"known"}) {
			t.Errorf("only the agent of a node speaks for it, but the hub remembers %v", got)
		}
		time.Sleep(leader.RefusedCallsWithin)
		if got := d.hub.RefusedNodes(); len(got) > 0 {
			t.Errorf("%v have stopped calling", got)
		}
	})
}
