package stalwart

import (
	"math/rand/v2"
	"net"
	"os"
	"testing"
	"time"

	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/outage"
	"roster/integration/rig/program"
	v1 "roster/proto/roster/v1"
)

func requireReal(t *testing.T) {
	if os.Getenv("ROSTER_TEST_STALWART") == "" {
		t.Skip("set ROSTER_TEST_STALWART to the path of Stalwart 0.16")
	}
}

// threeReal starts three nodes, and skips the test without the real Stalwart.
func threeReal(t *testing.T, o scenario) *mailSite {
	requireReal(t)
	o.nodes, o.mode, o.model = 3, v1.ChangeMode_CHANGE_MODE_GATE, "unified"
	s, _ := o.start(t)
	return s
}

func TestBenchFaultsOfStalwart(t *testing.T) {
	outage.Require(t)
	s := threeReal(t, scenario{})
	if s == nil {
		return
	}
	var b outage.Bench
	var names []string
	own := haproxy.Service{Name: "imap", Address: netns.Hub + ":10000", Servers: map[string]string{}, Check: haproxy.Careful("* OK"), LeastConn: true}
	for _, n := range s.like {
		id := n.GetId()
		names, b.Agents, own.Servers[id] = append(names, id), append(b.Agents, s.Agents[id]), s.Hosts[id].Address+":143"
	}
	side := func(proxy *haproxy.Proxy, address string) outage.Side {
		return outage.Side{
			Await: func() { proxy.Await("imap", names...) },
			Use:   func() error { return useIMAPAt(address, []string{ann, ben, cem, dora}[rand.N(4)]) },
			Idle: func(node int) net.Conn {
				return proxy.SessionOn(names[node], func() (net.Conn, error) { return openMailboxAt(address, ann) })
			},
			Crowd: func(node, sessions int) func() { return proxy.Crowd(address, sessions, names[node]) },
		}
	}
	b.Roster, b.Baseline = side(s.proxy, front("imap")), side(haproxy.Start(t, own), own.Address)
	b.Run(t,
		outage.Fault{Name: "Stalwart's database refuses", Begin: func(node int) func() { return s.cutDatabase(node + 1) }},
		outage.Fault{Name: "Stalwart's database is silent", Begin: func(node int) func() { return s.loseDatabase(node+1, fakestalwart.DatabaseSilent) }})
}

// The database of one node stalls for 2 s in each 10 s. TCP's pauses make that about 3 s.
func TestANodeWithASlowDatabaseStaysCalm(t *testing.T) {
	long := outage.CalmTime(t)
	s := threeReal(t, scenario{})
	if s == nil {
		return
	}
	outage.KeepProcessorsBusy(t)
	outage.StaysCalm(t, s.Cluster, func() {
		failed := make(chan []time.Duration, 1)
		go func() { failed <- outage.Repeat(t.Context(), long, time.Second, func() error { return useIMAP(ann) }) }()
		for len(failed) == 0 {
			fix := s.loseDatabase(1, fakestalwart.DatabaseSilent)
			time.Sleep(2 * time.Second) // the length of the stall
			fix()
			time.Sleep(8 * time.Second) // the time between two stalls
		}
		t.Logf("%d of %d operations failed", len(<-failed), long/time.Second)
	})
	banned, err := program.Settings{Base: "http://" + front("jmap"), Password: password}.List("x:BlockedIp")
	if err != nil || len(banned) > 0 {
		t.Errorf("Stalwart has banned %v (%v)", banned, err)
	}
}
