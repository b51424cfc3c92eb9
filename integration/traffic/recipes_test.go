package traffic

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/manual"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

// recipe returns the first block of a page that contains a text.
func recipe(t *testing.T, page, text string) string {
	t.Helper()
	for _, b := range manual.Read(t, "../..", "docs/operate/"+page+".md").Blocks {
		if strings.Contains(b.Text, text) {
			return strings.TrimSpace(b.Text)
		}
	}
	t.Fatalf("the page %s has no block with %q", page, text)
	return ""
}

// balancerHost is a booted host with Roster's program and its unit for balancers.
type balancerHost struct {
	*systemd.Host
	on *netns.Host
	s  *fixture
}

// bootBalancer boots the system in a folder. If root is empty, that is this machine's.
func (s *fixture) bootBalancer(root string) balancerHost {
	files := map[string]string{
		"/usr/bin/roster": cluster.Binary(s.t), "/etc/haproxy/site.pem": s.httpsCert(),
		"/usr/lib/systemd/system/roster-render.service": "../../scripts/packages/units/roster-render.service",
	}
	for to, from := range files {
		text, err := os.ReadFile(from)
		must(s.t, err)
		files[to] = string(text)
	}
	lb := balancerHost{on: s.Network.Host(), s: s}
	if root == "" {
		lb.Host = systemd.Boot(s.t, lb.on, files)
	} else {
		lb.Host = systemd.BootFrom(s.t, root, lb.on, files)
	}
	lb.Run("chmod", "755", "/usr/bin/roster")
	s.t.Cleanup(func() {
		if s.t.Failed() {
			s.t.Log(lb.Run("journalctl", "-n", "50"))
		}
	})
	return lb
}

// enable runs commands that end with `roster endpoint enable`, and returns their output.
func (lb balancerHost) enable(commands, name string) string {
	token, _, _ := strings.Cut(lb.s.CLI("token", "create", "balancer").OK(lb.s.t).Stdout, "\n")
	return lb.Run("sh", "-ec", manual.WithTokens(commands, map[string]string{"viewer": token})+" --name "+name+" "+haproxy.NoHeader+" "+plainToNodes)
}

// refusesToShare tries some shared addresses. Each attempt must fail before it changes the host.
func (lb balancerHost) refusesToShare(addresses ...string) {
	token, _, _ := strings.Cut(lb.s.CLI("token", "create", "balancer").OK(lb.s.t).Stdout, "\n")
	for _, address := range addresses {
		lb.s.t.Log(lb.Run("env", "ROSTER_TOKEN="+token, "sh", "-c", `! roster endpoint enable haproxy - --shared-address $0 2>&1 &&
			test ! -e /etc/keepalived/keepalived.conf -a ! -e /etc/roster/render`, address))
	}
}

// Debian 13 has HAProxy 3.0. One host gets Roster's whole file, and the other keeps its own.
func TestTwoBalancersShareAnAddressOnDebian13(t *testing.T) {
	require.Slow(t)
	require.Debian(t)
	root := systemd.Install(t, "trixie", "haproxy,keepalived,iproute2,nginx-light,libnginx-mod-stream")
	s := newFixture(t)
	if s == nil {
		return
	}
	s.add("a")
	s.add("a")
	s.apply("unified", "{name: all, services: [imap, smtp-inbound, jmap, webdav], all: true}")
	const floating, cert = "10.77.0.240", " --https-cert /etc/haproxy/site.pem"
	serves := func(what, address string) {
		t.Helper()
		began := time.Now()
		cluster.Until(t, bound, what, func() error { return useAllAt(t.Context(), address) })
		t.Logf("%s after %v", what, time.Since(began).Round(time.Second/10))
	}
	const sharing = " --shared-address " + floating + " -- "
	whole, own := s.bootBalancer(root), s.bootBalancer(root)
	whole.refusesToShare(whole.on.Address, s.nodes[0].host.Address, "192.0.2.1", floating+"/24")
	first := strings.Replace(recipe(t, "traffic", "--shared-address"), "10.0.0.7", floating, 1)
	whole.enable(first, "whole")
	serves("the first host serves", floating)
	whole.enable(first, "whole") // it has the address now

	own.on.Run("nft", "add table ip wall; add chain ip wall in { type filter hook input priority 0; }; add rule ip wall in ip protocol 112 drop")
	own.refusesToShare(floating)
	own.on.Run("nft", "delete table ip wall")
	before := own.Run("cat", "/etc/haproxy/haproxy.cfg")
	own.enable(strings.Replace(recipe(t, "traffic", "--fragment"), " -- ", sharing, 1)+cert, "own")
	if own.Run("cat", "/etc/haproxy/haproxy.cfg") != before {
		t.Error("the operator's file has changed")
	}
	lacksAddress := func(what string, lb balancerHost) {
		cluster.HoldsFor(t, 5*time.Second, what, func() error {
			if has := lb.Run("ip", "address", "show", "to", floating); has != "" {
				return errors.New(has)
			}
			return nil
		})
	}
	lacksAddress("the second host waits", own)

	whole.Run("systemctl", "stop", "haproxy")
	serves("without the first HAProxy, the second serves", floating)
	whole.Run("systemctl", "start", "haproxy")
	lacksAddress("the address does not move back", whole)
	own.on.Run("ip", "link", "set", "group", "default", "down")
	serves("without the second host, the first serves", floating)

	whole.Run("systemctl", "stop", "roster-render", "haproxy")
	whole.enable("roster endpoint enable nginx -"+sharing+cert, "nginx")
	serves("nginx serves", floating)
}

func TestEnvoyFollowsAServiceThatOneOfThreeNodesHas(t *testing.T) {
	require.Long(t)
	envoy := os.Getenv("ROSTER_TEST_ENVOY")
	if envoy == "" {
		t.Skip("set ROSTER_TEST_ENVOY to the path of Envoy")
	}
	s := newFixture(t)
	if s == nil {
		return
	}
	config, endpoint, _ := strings.Cut(recipe(t, "traffic", "static_resources"), "lb_endpoints:")
	config = strings.Replace(config, "max_connect_attempts: 3", "", 1) + "lb_endpoints:" // a retry would hide a wrong choice
	for range 3 {
		config += strings.Replace(endpoint, "10.0.0.11", s.add("a").host.Address, 1)
	}
	s.apply("first", "{name: read, services: [imap], count: 1, nodes: [mail-1]}")
	cmd := exec.CommandContext(t.Context(), envoy, "--disable-hot-restart", "-l", "error", "-c", s.File("envoy.yaml", config))
	cmd.Stderr = t.Output()
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // it is killed
	cluster.Until(t, bound, "Envoy serves", func() error { return useIMAP(t.Context()) })
	open := logIn(t, imapFront)
	work := repeat(t, time.Second/5, useIMAP)
	s.CLI("node", "drain", "mail-1").OK(t)
	cluster.Until(t, bound, "mail-1 has left", func() error {
		if status := s.nodes[0].ready(t, "imap"); status < 500 {
			return fmt.Errorf("it answers %d", status)
		}
		return nil
	})
	work.none(t, "while the service moved")
	must(t, open.Do("NOOP"))
}

func TestWithTheRuleForAzureAStoppedAgentSendsNoReset(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	host := network.Host()
	waits := func() bool {
		_, err := net.DialTimeout("tcp", host.Address+":7410", 2*time.Second)
		return os.IsTimeout(err)
	}
	without := waits()
	host.Run("nft", recipe(t, "traffic", "health_checks {"))
	if with := waits(); without || !with {
		t.Errorf("a check waits without the rule: %t; with it: %t", without, with)
	}
}
