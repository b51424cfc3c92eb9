package freeze

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

// While a node, zone or region is frozen, new services start on other nodes. A freeze of
// everything, of a pool or of a service does not exclude nodes, since no other node
// would be allowed either.
func TestAFrozenPlaceGetsNothingNew(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	node := &v1.Node{Id: "node-1", Region: "a", Zone: "a1"}
	for scope, want := range map[string]bool{
		"node:node-1": true, "zone:a/a1": true, "zone:a1": false, "zone:b/a1": false, "region:a": true, "node:node-2": false, "zone:a/a2": false, "region:b": false,
		"all": false, "pool:imap": false, "service:imap": false,
	} {
		closed := FrozenPlaces([]*v1.Freeze{{Scope: scope, ExpireTime: timestamppb.New(now.Add(time.Minute))}}, now)
		if got := closed != nil && closed(node); got != want {
			t.Errorf("%s: %v, want %v", scope, got, want)
		}
		if closed := FrozenPlaces([]*v1.Freeze{{Scope: scope, ExpireTime: timestamppb.New(now)}}, now); closed != nil {
			t.Errorf("%s: frozen after its time", scope)
		}
	}
}

// A freeze covers the same services for planned moves, for repairs, and for restarts by
// the agent.
func TestAFreezeMeansTheSameInEveryScope(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	node := &v1.Node{
		Id: "eu-1", Region: "eu", Zone: "1", State: v1.NodeState_NODE_STATE_UP,
		Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap"}, {Name: "jmap"}}},
		Assignments: []*v1.Assignment{{Service: "imap", Pool: "mail", Wanted: v1.Wanted_WANTED_SERVING}},
	}
	both := []string{"imap", "jmap"}
	for scope, services := range map[string][]string{
		"all": both, "node:eu-1": both, "region:eu": both, "zone:eu/1": both, "pool:mail": {"imap"}, "service:imap": {"imap"}, "service:jmap": {"jmap"},
		"node:us-1": nil, "region:us": nil, "zone:us/1": nil, "zone:1": nil, "pool:web": nil, "service:webdav": nil,
	} {
		f := &v1.Freeze{Scope: scope, ExpireTime: timestamppb.New(now.Add(time.Minute))}
		if got := Services(f, node); !slices.Equal(got, services) {
			t.Errorf("%s covers %q, want %q", scope, got, services)
		}
		if got := Covering([]*v1.Freeze{f}, node, nil, now) != nil; got != (len(services) == 2) {
			t.Errorf("%s covers the whole node: %t", scope, got)
		}
		for _, cause := range []v1.Cause{v1.Cause_CAUSE_REBALANCE, v1.Cause_CAUSE_REPAIR} {
			for service, action := range map[string]v1.Action{"imap": v1.Action_ACTION_DRAIN, "jmap": v1.Action_ACTION_START} {
				m := &v1.Move{Node: "eu-1", Service: service, Action: action, Cause: cause}
				if got := ForbiddenUnder(0, []*v1.Freeze{f}, node, m, now) != nil; got != slices.Contains(services, service) {
					t.Errorf("%s forbids %s %s as %s: %t", scope, action, service, cause, got)
				}
			}
		}
	}
}

// An agent that restarts one service of a daemon restarts the whole daemon.
func TestWithoutRestartsAFreezeCoversTheWholeDaemon(t *testing.T) {
	restarted := func(name, daemon string) *v1.ServiceClaim {
		return &v1.ServiceClaim{Name: name, Daemon: daemon, ChangeMode: v1.ChangeMode_CHANGE_MODE_RESTART}
	}
	node := &v1.Node{Id: "eu-1", Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{
		restarted("imap", "store"), {Name: "jmap"}, restarted("pop3", "store"), restarted("smtp", "queue"),
	}}}
	for noRestart, want := range map[bool][]string{false: {"imap"}, true: {"imap", "pop3"}} {
		if got := Services(&v1.Freeze{Scope: "service:imap", NoRestart: noRestart}, node); !slices.Equal(got, want) {
			t.Errorf("no_restart %t covers %q, want %q", noRestart, got, want)
		}
	}
}
