package stalwart_test

import (
	"errors"
	"net"
	"net/http"
	"slices"
	"testing"

	"roster/agent/daemon"
	"roster/agent/health/probe"
	"roster/agent/mailserver/discover"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

// answersAt reports whether a client reaches the paths of a web service at a port.
func answersAt(t *testing.T, port, service string) bool {
	t.Helper()
	path := map[string]string{"jmap": "/jmap/session", "webdav": "/dav/cal", "exchange": "/microsoft-server-ACTIVESYNC"}[service]
	request, _ := http.NewRequest(http.MethodOptions, "http://"+net.JoinHostPort(netns.Hub, port)+path, nil)
	got, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(request)
	if err != nil {
		t.Fatal(err)
	}
	_ = got.Body.Close()
	return got.StatusCode != http.StatusNotFound
}

// The ports are as in the guide for a new cluster: WebDAV has its own, and exchange joins that of JMAP.
func TestExchangeJoinsThePortOfJMAPWithoutANewProcess(t *testing.T) {
	require.Real(t)
	t.Parallel()
	if _, inside := netns.Enter(t); !inside {
		return
	}
	spec := specOf(t, claim("jmap", 8080), claim("webdav", 8081), claim("exchange", 8080))
	for _, e := range spec.Endpoints(nil) {
		e.Host = netns.Hub
	}
	n := newNode(t, spec, func(s settings) {
		s.server.As(t, "1.4.0") // it skips the test for a real 0.16
		for _, port := range []string{"8080", "8081"} {
			s.create("x:NetworkListener", program.Object{"name": "web-" + port, "protocol": "http", "bind": program.Object{net.JoinHostPort(netns.Hub, port): true}})
		}
		s.update("x:Exchange", program.Object{"enable": true})
	})
	n.spec.Services = spec.Services[:2]
	before, both := n.open(), daemon.Set{"jmap": daemon.Open, "webdav": daemon.Open}
	n.set(before, both)
	pid := n.modes(before, both).PID
	if err := before.Close(); err != nil {
		t.Fatal(err)
	}

	n.spec = spec
	d := n.driver()
	for _, c := range []struct{ jmap, exchange daemon.Mode }{
		{daemon.Open, daemon.Absent}, {daemon.Open, daemon.Open}, {daemon.Absent, daemon.Open}, {daemon.Open, daemon.Closed},
	} {
		want := daemon.Set{"jmap": c.jmap, "webdav": daemon.Open, "exchange": c.exchange}
		n.set(d, want)
		if o := n.modes(d, want); o.PID != pid || o.Partial {
			t.Fatalf("with %v, process %d became %+v", want, pid, o)
		}
		if !answersAt(t, "8080", "exchange") || answersAt(t, "8080", "jmap") != (c.jmap == daemon.Open) || answersAt(t, "8080", "webdav") {
			t.Errorf("with %v, the port of JMAP answers other paths", want)
		}
	}
	n.set(d, daemon.Set{"webdav": daemon.Open})
	n.modes(d, daemon.Set{"jmap": daemon.Absent, "webdav": daemon.Open, "exchange": daemon.Absent})
	if answersAt(t, "8081", "exchange") || answersAt(t, "8081", "jmap") || !answersAt(t, "8081", "webdav") {
		t.Error("a node with only WebDAV answers other paths")
	}
}

func TestTheProbeAndDiscoverySeeWhetherExchangeIsOn(t *testing.T) {
	require.Real(t)
	t.Parallel()
	port := loopback.Ports(t, 1)[0]
	n := newNode(t, specOf(t, claim("exchange", port)), func(s settings) {
		s.server.As(t, "1.4.0") // it skips the test for a real 0.16
		s.listener("http", port)
	})
	d, open := n.driver(), daemon.Set{"exchange": daemon.Open}
	n.set(d, open)
	n.modes(d, open)
	n.works(d)
	for _, on := range []bool{false, true} {
		n.manage().update("x:Exchange", program.Object{"enable": on})
		n.manage().create("x:Action", program.Object{"@type": "ReloadSettings"})
		if err := new(probe.Prober).Check(t.Context(), n.spec.Endpoints(nil)[0]); (err == nil) != on || err != nil && !errors.Is(err, probe.ErrAnswer) {
			t.Errorf("with enable %v, the probe returns %v", on, err)
		}
		offers := discover.Listener{Host: loopback.Host, Port: uint16(port), MayHaveExchange: true}.Ask()
		if slices.ContainsFunc(offers, func(o discover.Offer) bool { return o.Service == "exchange" }) != on {
			t.Errorf("with enable %v, discovery finds %v", on, offers)
		}
	}
}
