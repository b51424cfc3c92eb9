package endtoend

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	filev1 "roster/proto/roster/file/v1"
)

// greeter is a daemon in the test's process, so it outlives its agent.
type greeter struct {
	net.Listener
	// knocks counts the connections of members, and sent the bytes in them.
	knocks, sent atomic.Int64
}

func newGreeter(t *testing.T, host *netns.Host, port uint32, greeting string) *greeter {
	g := &greeter{}
	if err := host.Do(func() (err error) {
		g.Listener, err = net.Listen("tcp4", fmt.Sprint(host.Address, ":", port))
		return err
	}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { g.Close() })
	go func() {
		for conn, err := g.Accept(); err == nil; conn, err = g.Accept() {
			if strings.HasPrefix(conn.RemoteAddr().String(), netns.Hub+":") {
				n, _ := io.Copy(io.Discard, conn)
				g.sent.Add(n)
				g.knocks.Add(1)
			} else {
				fmt.Fprint(conn, greeting)
				_, _ = conn.Read(make([]byte, 100))
			}
			conn.Close()
		}
	}()
	return g
}

func TestOnlyAServiceThatEndedWithItsAgentIsWithdrawnAtOnce(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	const ports = "-p tcp --dport 143 -j "
	cases := []struct {
		node string
		// early and late are rules for packets from the members: from the beginning, and
		// from just before the agent is killed.
		early, late string
		// knocks is how many connections of a member the IMAP port accepts.
		knocks int64
	}{
		{node: "agent-alone", knocks: 2},
		{node: "dropped", late: ports + "DROP", knocks: 1},
		{node: "rejected", late: ports + "REJECT", knocks: 1},
		{node: "always-reset", early: ports + "REJECT --reject-with tcp-reset"},
		{node: "all-reset", late: "-p tcp -j REJECT --reject-with tcp-reset", knocks: 1},
		{node: "both", knocks: 1},
	}
	c := cluster.New(t, cluster.Options{Members: 3, Host: netns.Hub, Heartbeat: time.Second / 2})
	hosts, agents, imap, pop3 := map[string]*netns.Host{}, map[string]*cluster.Agent{}, map[string]*greeter{}, map[string]*greeter{}
	filter := func(node, rule string) {
		if rule != "" {
			hosts[node].Run(append([]string{"iptables", "-w", "-A", "INPUT", "-s", netns.Hub}, strings.Fields(rule)...)...)
		}
	}
	for _, one := range cases {
		host := network.Host()
		hosts[one.node] = host
		filter(one.node, one.early)
		imap[one.node], pop3[one.node] = newGreeter(t, host, 143, "* OK\r\n"), newGreeter(t, host, 110, "+OK\r\n")
		node := cluster.Node{ID: one.node, Within: host.Argv}
		for service, port := range map[string]uint32{"imap": 143, "pop3": 110} {
			node.Daemons = append(node.Daemons, &filev1.DaemonConfig{Name: service, Driver: "external", Storage: "nfs-1", Services: []*filev1.ServiceConfig{
				{Name: service, Endpoints: []*filev1.EndpointConfig{{Host: host.Address, Port: port}}},
			}})
		}
		agents[one.node] = c.AddAgent(node)
		agents[one.node].Start()
	}
	until := func(what string, holds func(*cluster.Status) bool) {
		t.Helper()
		c.Until(site.Bound, what, func(s *cluster.Status) error {
			if !holds(s) {
				return errors.New(s.Sentences.String())
			}
			return nil
		})
	}
	until("all nodes are there", func(s *cluster.Status) bool { return len(s.Nodes) == len(cases) })
	// No node is down during the test, and safe mode hides no mistake.
	c.CLI("topology", "apply", "--yes", "-f", c.File("topology.yaml",
		"name: mail\npolicy: {down_after: 1h, replace_after: 1h, safe_mode_above: 100%}\npools: [{name: all, services: [imap, pop3], all: true}]\n")).OK(t)
	until("all nodes serve, and a member has reached them", func(s *cluster.Status) bool {
		for _, one := range cases {
			if pop3[one.node].knocks.Load() == 0 || one.early == "" && imap[one.node].knocks.Load() == 0 {
				return false
			}
		}
		return s.Ready()["imap"] == len(cases) && s.Ready()["pop3"] == len(cases)
	})

	for _, one := range cases {
		filter(one.node, one.late)
	}
	until("the firewall has reset the agent's connection", func(s *cluster.Status) bool {
		for _, n := range s.Nodes {
			if n.ID == "all-reset" {
				return n.State == "suspect"
			}
		}
		return false
	})
	for _, one := range cases {
		agents[one.node].Kill()
	}
	imap["both"].Close()
	began := time.Now()
	until("IMAP is withdrawn on one node", func(s *cluster.Status) bool { return s.Ready()["imap"] < len(cases) })
	t.Logf("withdrawn after %v", time.Since(began).Round(time.Millisecond))
	cluster.HoldsFor(t, 2*time.Second, "all other services stay", func() error {
		s, err := c.Status()
		if err == nil && (s.Ready()["imap"] != len(cases)-1 || s.Ready()["pop3"] != len(cases) || slices.Contains(s.Services["imap"].Nodes, "both")) {
			err = fmt.Errorf("%+v: %s", s.Services, s.Sentences)
		}
		return err
	})
	for _, one := range cases {
		// An agent that changes its member on a busy machine causes two more.
		if g := imap[one.node]; g.sent.Load() > 0 || g.knocks.Load() > one.knocks+2 {
			t.Errorf("%s: members made %d connections, and sent %d bytes", one.node, g.knocks.Load(), g.sent.Load())
		}
	}

	newGreeter(t, hosts["both"], 143, "* OK\r\n")
	agents["both"].Start()
	until("IMAP is back", func(s *cluster.Status) bool { return s.Ready()["imap"] == len(cases) })
}
