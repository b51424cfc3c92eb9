package platform

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

// joinedBalancer is a booted host with HAProxy, Roster's program, and its unit for balancers.
type joinedBalancer struct {
	*systemd.Host
	name string
	on   *netns.Host
	p    *fixture
}

func (p *fixture) bootBalancer(name string) joinedBalancer {
	files := map[string]string{
		"/usr/bin/roster": cluster.Binary(p.T),
		"/usr/lib/systemd/system/roster-render.service": "../../scripts/packages/units/roster-render.service",
	}
	for to, from := range files {
		text, err := os.ReadFile(from)
		p.Must(err)
		files[to] = string(text)
	}
	lb := joinedBalancer{name: name, on: p.Network.Host(), p: p}
	lb.Host = systemd.Boot(p.T, lb.on, files)
	lb.Run("chmod", "755", "/usr/bin/roster")
	return lb
}

// enable runs `roster endpoint enable` with a new token of some kind.
func (lb joinedBalancer) enable(kind string) (output string, _ error) {
	out, err := lb.Command("env", "ROSTER_TOKEN="+lb.p.Token(kind), "roster", "endpoint", "enable", "haproxy", "-", "--", "--name", lb.name).CombinedOutput()
	lb.p.T.Logf("%s with the token of a %s:\n%s", lb.name, kind, out)
	return string(out), err
}

func (lb joinedBalancer) mustEnable() {
	lb.p.T.Helper()
	_, err := lb.enable("balancer")
	lb.p.Must(err)
}

// stranger returns a client of the balancer on a host that no daemon trusts.
func (lb joinedBalancer) stranger() platform.Client {
	return lb.p.ClientOf(lb.on.Address).From(lb.p.Backend)
}

// trust returns the places of a mail host that trust the balancer.
func (lb joinedBalancer) trust(h *platform.Host) (places []string) {
	if conn, err := lb.on.Dial(h.Net.Address + ":20025"); err == nil {
		places = append(places, "postfix")
		lb.p.Must(conn.Close())
	}
	if strings.Contains(" "+strings.TrimSpace(h.Sh("doveconf -h haproxy_trusted_networks"))+" ", " "+lb.on.Address+" ") {
		places = append(places, "dovecot")
	}
	if lb.asksAgent(h) == nil {
		places = append(places, "agent")
	}
	return places
}

func (lb joinedBalancer) asksAgent(h *platform.Host) error {
	conn, err := lb.on.Dial(h.Net.Address + ":7410")
	if err != nil {
		return err
	}
	_, unsent := conn.Write([]byte("imap\n"))
	_, unanswered := conn.Read(make([]byte, 1))
	return errors.Join(unsent, unanswered, conn.Close())
}

func (lb joinedBalancer) awaitTrust(h *platform.Host, want ...string) {
	lb.p.T.Helper()
	cluster.Until(lb.p.T, platform.Bound, fmt.Sprint(lb.name, " has the trust of ", want), func() error {
		got := fmt.Sprint(lb.trust(h))
		return unless(got == fmt.Sprint(want), got)
	})
}

func TestNodesLearnTheirBalancersAndEndNoSession(t *testing.T) {
	require.Long(t)
	require.Systemd(t)
	p := boot(t, platform.Options{Hosts: 1, NoBalancer: true, Configure: keepsSessions})
	if p == nil {
		return
	}
	h := p.Hosts[0]
	p.Adopt()
	p.Serve()
	first, second := p.bootBalancer("lb-1"), p.bootBalancer("lb-2")

	first.mustEnable()
	p.Must(first.stranger().Work())
	for _, daemon := range []string{"postfix", "dovecot"} {
		cluster.Until(t, platform.Bound, daemon+" has seen the client's own address", func() error {
			seen := map[string]string{"postfix": "[" + p.Backend.Net.Address + "]", "dovecot": "rip=" + p.Backend.Net.Address}[daemon]
			return unless(strings.Contains(h.Log(daemon), seen), "its log has no such line")
		})
	}
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
	session, err := first.stranger().Login(p.NextUser(), accounts.Password)
	p.Must(err)

	_, _ = second.enable("viewer") // the renderer may write a config, but the nodes refuse that host
	second.awaitTrust(h)
	second.mustEnable()
	p.Must(second.stranger().Work())
	second.awaitTrust(h, "postfix", "dovecot", "agent")
	p.Must(session.Do("NOOP"))
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
	h.Sh(`"$ROSTER" agent check`)

	p.CLI("certs", "revoke", "user/host-lb-2", "--yes").OK(t)
	second.awaitTrust(h)
	p.Must(session.Do("NOOP"))

	p.Members[0].Stop()
	h.Agent.Stop()
	h.Agent.Start()
	first.awaitTrust(h, "postfix", "dovecot", "agent")
	p.Must(first.stranger().Work())
}

func TestAnAgentLeavesAnUnsafeChangeForABalancerToTheOperator(t *testing.T) {
	require.Long(t)
	require.Systemd(t)
	p := boot(t, platform.Options{Hosts: 1, NoBalancer: true})
	if p == nil {
		return
	}
	h := p.Hosts[0]
	lb := p.bootBalancer("lb")
	isRefused := func(when string, causes ...string) {
		t.Helper()
		cluster.Until(t, platform.Bound, when+", the command names the cause and the fix", func() error {
			out, err := lb.enable("balancer")
			if err == nil {
				t.Fatalf("%s, the balancer starts", when)
			}
			for _, text := range append(causes, "roster agent proxy-header") {
				if !strings.Contains(out, text) {
					return errors.New("it does not name " + text)
				}
			}
			return nil
		})
		h.Sh("! ls /etc/postfix/roster-proxy-header.nft && ! ls /etc/dovecot/roster-proxy-header.conf")
	}
	p.Adopt()
	isRefused("before the activation", "not activated")

	lb.Run("systemctl", "stop", "roster-render")
	p.CLI("endpoint", "forget", "lb").OK(t)
	lb.awaitTrust(h)
	p.Serve()
	h.Sh("echo repairs >/var/lib/roster/agent/freeze")
	isRefused("under a freeze", "repairs")

	h.Sh("echo '# not finished' | tee -a /etc/postfix/master.cf >>/etc/dovecot/local.conf; rm /var/lib/roster/agent/freeze")
	isRefused("with edits that are not loaded", "master.cf", "config of Dovecot")

	h.Sh("echo repairs >/var/lib/roster/agent/freeze")
	isRefused("under a second freeze", "repairs")
	h.Sh("doveadm reload")
	cluster.Until(t, platform.Bound, "Dovecot has reloaded", func() error {
		return unless(strings.Contains(h.Log("dovecot"), "SIGHUP"), "its log has no such line")
	})
	session, err := p.ClientOf(h.Net.Address).From(p.Backend).Login(p.NextUser(), accounts.Password)
	p.Must(err)
	h.Sh("rm /var/lib/roster/agent/freeze")
	isRefused("while a reload would end a session", "shutdown_clients")
	p.Must(session.Do("NOOP"))

	p.Must(session.Close())
	lb.awaitTrust(h, "dovecot", "agent")
	h.Sh(`"$ROSTER" agent proxy-header --yes`)
	cluster.Until(t, platform.Bound, "the unit has started the balancer", lb.stranger().Work)
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
}
