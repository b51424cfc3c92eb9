package draft_test

import (
	"testing"

	"roster/cmd/internal/draft"
	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

func TestAPoolGetsUsersOnceItsDovecotHasTheGuard(t *testing.T) {
	for name, c := range map[string]struct {
		guard *v1.UserGuard
		proxy bool
		want  v1.Grouping
	}{
		"no guard":         {guard: &v1.UserGuard{Fault: "a line"}},
		"guard":            {guard: &v1.UserGuard{Proven: true}, want: v1.Grouping_GROUPING_BY_NAME},
		"shared mailboxes": {guard: &v1.UserGuard{Proven: true, SharesMailboxes: true}, want: v1.Grouping_GROUPING_BY_DOMAIN},
		"own proxy":        {guard: &v1.UserGuard{Proven: true}, proxy: true},
	} {
		n := observing("a-1", "imap")
		claim := n.GetClaims().GetServices()[0]
		claim.Daemon, claim.Storage, claim.UserProxy = "dovecot", "nfs", c.proxy
		n.Daemons = []*v1.DaemonReport{{Name: "dovecot", Users: &v1.UserReport{Store: "nfs", Guard: c.guard}}}
		text, err := draft.Options{}.From("t", &v1.Status{Schema: 5}, []*v1.Node{n})
		if err != nil {
			t.Fatal(err)
		}
		top, err := topology.Parse("t", text)
		if err != nil || top.GetPools()[0].GetUsers() != c.want {
			t.Errorf("%s: %v\n%s", name, err, text)
		}
	}
}
