package status

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestTwoNodesWithOneAddressAreNamed(t *testing.T) {
	node := func(id, host string) *v1.Node {
		return &v1.Node{Id: id, State: v1.NodeState_NODE_STATE_UP, Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{
			{Name: "imap", Endpoints: []*v1.Endpoint{{Host: host, Port: 143}, {Host: host, Port: 993}}},
			{Name: "jmap", Endpoints: []*v1.Endpoint{{Host: host, Port: 443, Path: "/jmap"}}},
			{Name: "webdav", Endpoints: []*v1.Endpoint{{Host: host, Port: 443, Path: "/dav"}}},
		}}}
	}
	twice := claimedTwice([]*v1.Node{node("mail-1", "10.0.0.1"), node("mail-2", "10.0.0.2"), node("copy", "10.0.0.1"), node("a", "127.0.0.1"), node("b", "127.0.0.1")})
	if len(twice) != 1 || twice[0].GetArgs()["nodes"] != "mail-1,copy" || twice[0].GetArgs()["address"] != "10.0.0.1:143" {
		t.Errorf("found %v", twice)
	}
}

func TestServicesCountServersAndLiveStandIns(t *testing.T) {
	node := func(id, host string, state v1.NodeState) *v1.Node {
		return &v1.Node{
			Id: id, State: state,
			Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Endpoints: []*v1.Endpoint{{Host: host, Port: 143}}}}},
			Assignments: []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING, StandIn: state == v1.NodeState_NODE_STATE_DOWN}},
			Reports:     []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}},
		}
	}
	s := &v1.Status{Services: map[string]*v1.ServiceStatus{}}
	countServices(s, nil, []*v1.Node{
		node("mail-1", "10.0.0.1", v1.NodeState_NODE_STATE_UP), node("copy", "10.0.0.1", v1.NodeState_NODE_STATE_UP),
		node("mail-2", "10.0.0.2", v1.NodeState_NODE_STATE_UP), node("dead", "10.0.0.3", v1.NodeState_NODE_STATE_DOWN),
	})
	if imap := s.GetServices()["imap"]; imap.GetReady() != 2 || len(imap.GetStandIns()) > 0 {
		t.Errorf("imap: %v", imap)
	}
}
