package fsm

import (
	"testing"

	"roster/fsm/schema"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestAQueueNeverGoesToAnAddressOfItsOwnHost(t *testing.T) {
	at := func(hosts ...string) (all []*v1.Endpoint) {
		for _, host := range hosts {
			all = append(all, &v1.Endpoint{Host: host, Port: 25})
		}
		return all
	}
	from := &v1.Node{Address: "192.0.2.1", Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Endpoints: at("192.0.2.1", "192.0.2.99")}}}}
	for _, c := range []struct {
		address   string
		endpoints []*v1.Endpoint
		want      string
	}{
		{"192.0.2.2", at("127.0.0.1", "::1", "localhost", "192.0.2.2"), "192.0.2.2"},
		{"192.0.2.2", at("192.0.2.99", "192.0.2.2"), "192.0.2.2"}, // an address that both nodes have
		{"192.0.2.2", at("127.0.0.1"), ""},
		{"192.0.2.1", at("127.0.0.2"), "127.0.0.2"}, // two nodes on one host
		{"192.0.2.1", at("127.0.0.1", "10.0.0.2"), "10.0.0.2"},
	} {
		if got := append(reachedFrom(from, &v1.Node{Address: c.address}, c.endpoints), nil)[0].GetHost(); got != c.want {
			t.Errorf("%v from %s: %q", c.endpoints, c.address, got)
		}
	}
}

func TestOnlyAgentsThatHandMessagesOverAreAskedTo(t *testing.T) {
	const inbound, outbound = "smtp-inbound", "smtp-outbound"
	c := &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: inbound, Daemon: "in"}, {Name: outbound, Daemon: "out"}}}
	for _, can := range [][2]bool{{true, true}, {true, false}, {false, true}} {
		b := served(t, c, inbound, outbound)
		for i, id := range []string{"node-1", "node-2"} {
			r := b.reports(id, serving, inbound, outbound)
			if r.Daemons = []*v1.DaemonReport{{Name: "in"}, {Name: "out"}}; can[i] {
				r.Daemons[0].Handover, r.Daemons[1].Handover = &v1.QueueHandover{}, &v1.QueueHandover{}
			}
			b.mustDo(r)
		}
		for _, daemon := range []string{"in", "out"} {
			way := agentWay(b.m.State().Node("node-1"), daemon, b.m.State().Node("node-2"), nil)
			if both := can[0] && can[1]; both && way.daemon != daemon || !both && way.daemon != "" {
				t.Errorf("%v, from %s: %+v", can, daemon, way)
			}
		}
	}
}

func TestNodesHaveTheSameStoreOnlyIfItIsShared(t *testing.T) {
	with := func(stores ...string) *v1.Node {
		n := &v1.Node{Claims: &v1.NodeClaims{}}
		for _, store := range stores {
			n.Claims.Services = append(n.Claims.Services, &v1.ServiceClaim{Storage: store})
		}
		return n
	}
	if !sameStore(with("", "nfs", "nfs"), with("nfs")) {
		t.Error("one shared store")
	}
	for _, pair := range [][2]*v1.Node{{with("local"), with("local")}, {with(""), with("")}, {with("a"), with("b")}, {with("a", "local"), with("a", "local")}} {
		if sameStore(pair[0], pair[1]) {
			t.Error(pair)
		}
	}
}

func TestAMoveBetweenAgentsHasAnSMTPPortOnlyInSchemas4And5(t *testing.T) {
	const outbound = "smtp-outbound"
	at := func(endpoints ...*v1.Endpoint) *v1.NodeClaims {
		return &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: outbound, Daemon: "postfix", LocalQueue: true, Endpoints: endpoints}}}
	}
	for schema, want := range map[uint32]uint32{schema.Third: 0, schema.Fourth: 2525, schema.Fifth: 2525, schema.Sixth: 0} {
		b := blank(t, standardLimits)
		b.schema = schema
		b.mustDo(&storev1.InitCluster{Cluster: &v1.Cluster{Id: clusterID, Name: "example", Schema: schema}})
		b.topology(unified(outbound))
		b.register("node-1", at())
		b.register("node-2", at(&v1.Endpoint{Host: "192.0.2.2", Port: 465, Tls: v1.Tls_TLS_IMPLICIT}, &v1.Endpoint{Host: "192.0.2.2", Port: 2525}))
		b.serve("node-2", outbound)
		for _, r := range []*storev1.ReportNode{b.reports("node-1", drained, outbound), b.reports("node-2", serving, outbound)} {
			r.Daemons = []*v1.DaemonReport{{Name: "postfix", MovesQueue: true, Handover: &v1.QueueHandover{}}}
			b.mustDo(r)
		}
		b.mustDo(&storev1.MoveQueue{Id: "node-1", To: "node-2"})
		if m := b.m.State().Node("node-1").GetQueueMove(); m.GetToDaemon() == "" || m.GetFallbackPort() != want {
			t.Errorf("schema %d: %v", schema, m)
		}
	}
}
