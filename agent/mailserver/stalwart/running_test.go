package stalwart_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/stalwart"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

func (n *node) connect() (server stalwart.Running) {
	n.Helper()
	n.eventually("Stalwart accepts the login", func() (err error) {
		server, err = stalwart.Connect(n.Context(), n.config, n.spec.Services)
		return err
	})
	return server
}

// trust runs the plan for one balancer and one node, and returns its number of steps.
func (n *node) trust(balancer string) int {
	n.Helper()
	steps, err := n.connect().PlanTrust(n.Context(), []netip.Addr{netip.MustParseAddr(balancer)}, []netip.Addr{netip.MustParseAddr("10.0.0.11")})
	n.must(err)
	for _, step := range steps {
		n.must(step.Do(n.Context()))
	}
	return len(steps)
}

func TestTrustAddsToTheOperatorsSettingsOnce(t *testing.T) {
	require.Real(t)
	t.Parallel()
	for _, hadProxy := range []bool{false, true} {
		n, _ := imapNode(t, func(s settings) {
			s.users("boss")
			s.create("x:MtaInboundThrottle", program.Object{"description": "own", "enable": true, "key": program.Object{"remoteIp": true},
				"rate": program.Object{"count": 5, "period": 1000}, "match": program.Object{"else": "local_port == 25 || local_port == 465"}})
			if hadProxy {
				s.update("x:SystemSettings", program.Object{"proxyTrustedNetworks": program.Object{"10.0.0.8": true}})
			}
		})
		n.set(n.driver(), imapOpen)
		if first, again := n.trust("10.0.0.9"), n.trust("10.0.0.9"); first != 5 || again != 1 {
			t.Errorf("the plan has %d steps, and then %d; want the proxy, two limits, the bans and the reload, and then only the reload", first, again)
		}
		// An earlier balancer must go on sending the header.
		if predates, err := n.connect().PredatesTrust(t.Context()); err != nil || predates == hadProxy {
			t.Errorf("with an earlier proxy: %v; the process expects no header: %v, %v", hadProxy, predates, err)
		}
		for _, limit := range n.objects("x:MtaInboundThrottle") {
			match, _ := limit["match"].(program.Object)
			condition, _ := match["else"].(string)
			changed := strings.HasPrefix(condition, "remote_ip != '10.0.0.9' && (local_port == 25 ")
			if changed != (limit["description"] == "own") {
				t.Errorf("the limit is %v", limit)
			}
		}
		if steps := n.trust("10.0.0.8"); (steps == 4) != hadProxy {
			t.Errorf("with an earlier proxy: %v; trusting it takes %d steps", hadProxy, steps)
		}
	}
}

func TestLeavingEndsRostersProcessesAndTheLastNodeSendsEveryPush(t *testing.T) {
	require.Real(t)
	t.Parallel()
	t.Run("the other node is gone", func(t *testing.T) { leaveBesideANode(t, time.Hour, 1) })
	t.Run("the other node works", func(t *testing.T) { leaveBesideANode(t, 0, 2) })
}

// leaveBesideANode leaves a cluster whose only other node has last written some time ago.
func leaveBesideANode(t *testing.T, ago time.Duration, wantShards uint32) {
	n, web := pushNode(t)
	n.spec.Node = "mail-1"
	d := n.driver()
	serving, err := procfs.Find(int(n.follow(d, withPush, bothShards).PID))
	n.must(err)
	for node, at := range map[string]time.Time{n.spec.Node: time.Now(), "mail-2": time.Now().Add(-ago)} {
		n.manage().create("x:MemoryLookupKeyValue", program.Object{"namespace": "roster-check", "key": node, "value": "push " + at.Format(time.RFC3339Nano)})
	}
	stopped, err := stalwart.Leave(t.Context(), n.spec, n.config)
	if err != nil || !stopped || serving.Alive() || len(n.senders()) > 0 {
		t.Fatalf("stopped: %v, %v; the serving process runs: %v; senders: %v", stopped, err, serving.Alive(), n.senders())
	}

	n.spec.Services = append(n.spec.Services, claim("jmap", web))
	pid := n.byHand()
	observer := n.open()
	defer func() { _ = observer.Close() }()
	n.works(observer)
	if shards := n.observe(observer).Push; shards.GetTotal() != wantShards {
		t.Errorf("the operator's process sends for %v, want %d shards in all", shards, wantShards)
	}
	if stopped, err = stalwart.Leave(t.Context(), n.spec, n.config); err != nil || stopped || n.observe(observer).PID != int64(pid) {
		t.Errorf("the operator's process was stopped: %v, %v", stopped, err)
	}
}

func TestLeavingOpensThePathThatRosterHadClosed(t *testing.T) {
	require.Real(t)
	t.Parallel()
	web := loopback.Ports(t, 1)[0]
	n := newNode(t, specOf(t, claim("jmap", web), claim("webdav", web)), func(s settings) {
		s.users("boss")
		s.listener("http", web)
	})
	d := n.driver()
	n.set(d, daemon.Set{"webdav": daemon.Open})
	n.set(d, daemon.Set{})
	_, err := stalwart.Leave(t.Context(), n.spec, n.config)
	n.must(err)
	n.byHand("STALWART_HOSTNAME=" + n.config.GetHostname())
	n.works(d)
	if got := status(web, "boss@example.test"); got != 200 {
		t.Errorf("JMAP answers with %d", got)
	}
}
