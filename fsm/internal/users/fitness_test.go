package users

import (
	"testing"

	"roster/fsm/record"
	"roster/internal/usergroup"
	v1 "roster/proto/roster/v1"
)

func TestAHostStaysSickWhileItsUsersLeave(t *testing.T) {
	for name, change := range map[string]func(*v1.Node){
		"its failed service was stopped": func(n *v1.Node) { n.Assignments, n.Backoffs = nil, []*v1.Backoff{{Service: "imap", Failures: 1}} },
		"it fails in a drain":            func(n *v1.Node) { n.Assignments[0].Wanted, record.Users(n).Fails = v1.Wanted_WANTED_DRAINING, true },
		"it fails after a drain":         func(n *v1.Node) { n.Assignments, record.Users(n).Fails = nil, true },
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(byName)
			change(s.Nodes[0])
			wantReasons(t, s.Findings().Outages, "USERS_OFFLINE percent=25 store=nfs (USER_HOST_FAILS")
			s.step()
			if moving := s.table("nfs").union(incoming).Len(); moving != usergroup.Count/4 {
				t.Errorf("%d groups move at once", moving)
			}
		})
	}
}
