package gate

import (
	"errors"
	"net"
	"os/exec"
	"slices"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/daemon/sockets"
	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// listenAt makes the daemon listen at exactly these addresses.
func (l *listener) listenAt(addresses ...string) error {
	for _, a := range addresses {
		port, err := net.Listen("tcp", a)
		if err != nil {
			return err
		}
		l.open = append(l.open, port)
		l.wait.Go(func() { l.serve(port) })
	}
	return nil
}

// count returns what drivers observe of a daemon that serves imap.
func (h host) count(spec daemon.Spec) daemon.Observation {
	o := daemon.Observation{Services: map[string]daemon.Service{"imap": {Mode: daemon.Open}}}
	command.Control{Spec: spec, Commands: &filev1.ExecConfig{}}.Count(h.Context(), &o)
	return o
}

func (h host) counts(spec daemon.Spec, want int) {
	h.Helper()
	if o := h.count(spec); o.Services["imap"].Sessions == nil || int(*o.Services["imap"].Sessions) != want {
		h.Errorf("observed %+v, want %d sessions", o, want)
	}
}

func TestAddressesThatTheConfigLacksAreClosedAndCounted(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	const second, later = "10.77.0.2", "10.77.0.3"
	h := newHost(t, network)
	h.run("ip", "address", "add", second+"/24", "dev", "hub")
	for name, c := range map[string]struct{ listens, closed, unlisted []string }{
		"every address":  {listens: []string{":143"}, closed: []string{at(143), atIPv6(143), second + ":143"}},
		"two addresses":  {listens: []string{at(143), second + ":143"}, closed: []string{at(143), second + ":143"}},
		"the usual port": {listens: []string{at(143), atIPv6(993)}, closed: []string{at(143), atIPv6(993)}},
		"another port":   {listens: []string{at(143), at(4190)}, closed: []string{at(143)}, unlisted: []string{at(4190)}},
	} {
		t.Run(name, func(t *testing.T) {
			h := host{t, h.client, h.dir}
			d, inner := h.daemon(Open(h.dir, []string{"mail"}), "mail", service("imap", at(143)), service("pop3", at(110)))
			if err := inner.listenAt(c.listens...); err != nil {
				t.Fatal(err)
			}
			h.set(d, daemon.Set{"imap": daemon.Open})
			var open []session
			for _, a := range c.closed {
				open = append(open, h.session(a))
			}
			h.counts(inner.spec, len(open))
			h.set(d, daemon.Set{"imap": daemon.Closed})
			h.refuses(c.closed...)
			h.accepts(c.unlisted...)
			if got := sockets.Unlisted(inner.spec.Services, 0); !slices.Equal(got, c.unlisted) {
				t.Errorf("unlisted: %v, want %v", got, c.unlisted)
			}
			if name == "every address" {
				h.run("ip", "address", "add", later+"/24", "dev", "hub")
				h.refuses(later + ":143")
			}
			h.set(d, daemon.Set{"pop3": daemon.Open})
			for _, s := range open {
				s.dies()
			}
		})
	}
}

func TestForwardedSessionsAreCountedAndEnded(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	container := network.Host()
	keeper := exec.CommandContext(t.Context(), "nsenter", "--net="+container.Namespace(), "sleep", "600")
	if err := keeper.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = keeper.Wait() }) // it is killed
	await.True(t, time.Minute, "the container has a process", func() bool { return len(container.Processes()) > 0 })
	h.run("sysctl", "-q", "-w", "net.ipv4.ip_forward=1")
	h.run("nft", "add table ip published; "+
		"add chain ip published to { type nat hook prerouting priority dstnat; }; "+
		"add rule ip published to ip daddr "+netns.Hub+" tcp dport 143 dnat to "+container.Address+":1430; "+
		"add rule ip published to tcp dport 993 redirect to 9930; "+
		"add chain ip published from { type nat hook postrouting priority srcnat; }; "+
		"add rule ip published from ip daddr "+container.Address+" masquerade")
	_, inner := h.daemon(Open(h.dir, []string{"mail"}), "mail", service("imap", at(143), at(993)))
	if err := errors.Join(container.Do(func() error { return inner.listenAt(":1430") }), inner.listenAt(":9930")); err != nil {
		t.Fatal(err)
	}
	if o := h.count(inner.spec); o.Services["imap"].Sessions != nil || !slices.ContainsFunc(o.Notices, func(n daemon.Notice) bool { return n.GetUnknown() == v1.Observed_OBSERVED_SESSIONS }) {
		t.Errorf("before the first connection: observed %+v, want unknown sessions", o)
	}
	open := []session{h.session(at(143)), h.session(at(143)), h.session(at(993))}
	h.counts(inner.spec, 3)
	for _, c := range []struct{ most, want int }{{1, 1}, {5, 2}} {
		if ended, err := sockets.Destroy(inner.spec.Endpoints(nil), c.most); err != nil || ended != c.want {
			t.Errorf("ended %d sessions, want %d; error %v", ended, c.want, err)
		}
	}
	for _, s := range open {
		s.dies()
	}
	// The data of such sessions is visible too, so drain_idle can end single ones.
	open = []session{h.session(at(143)), h.session(at(993))}
	found, err := sockets.Connections(inner.spec.Endpoints(nil))
	if err != nil || len(found) != 2 || found[0].Sent == 0 || found[1].Sent == 0 {
		t.Errorf("connections %+v, error %v", found, err)
	}
	if err := sockets.Reset(found); err != nil {
		t.Error(err)
	}
	for _, s := range open {
		s.dies()
	}
	h.counts(inner.spec, 0)
}

func TestOnlyALostTableLeavesAWarning(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	want := daemon.Set{"imap": daemon.Open, "pop3": daemon.Closed}
	for _, c := range []struct {
		damage []string
		warns  bool
	}{{[]string{"true"}, false}, {[]string{"true"}, false}, {[]string{"nft", "flush", "ruleset"}, true}} {
		h.run(c.damage...)
		d, _ := h.daemon(Open(h.dir, []string{"mail"}), "mail", service("imap", at(143)), service("pop3", at(110)))
		h.set(d, want)
		h.set(d, want)
		o, err := d.Observe(t.Context())
		if warns := slices.ContainsFunc(o.Notices, func(n daemon.Notice) bool { return n.GetCode() == Restored }); err != nil || warns != c.warns {
			t.Errorf("after %v: notices %v, error %v", c.damage, o.Notices, err)
		}
	}
}
