package worker

import (
	"context"
	"io"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/health/monitor"
	"roster/agent/health/probe"
	"roster/agent/watch"
	"roster/integration/rig/await"
	v1 "roster/proto/roster/v1"
)

// advance waits for a duration of virtual time.
func advance(d time.Duration) { time.Sleep(d); synctest.Wait() }

// servingService returns a service that serves, with the real prober.
func servingService(e *v1.Endpoint) *service {
	s := &service{name: e.GetService(), managed: true, watchers: new(watch.List), prober: new(probe.Prober), claim: &v1.ServiceClaim{Name: e.GetService(), Endpoints: []*v1.Endpoint{e}}}
	s.host = &Host{Log: slog.New(slog.DiscardHandler)}
	s.health = monitor.New([]*v1.ServiceClaim{s.claim}).Service(s.name)
	s.health.PutProbe(1, &v1.ServiceReport{Service: s.name, State: v1.ServiceState_SERVICE_STATE_SERVING})
	return s
}

func TestPostscreenMayLetTheProbeWaitButNotHang(t *testing.T) {
	const banner, never = "220-mx\r\n", time.Minute
	for _, c := range []struct {
		first string
		// waits are the times to the end of the greeting, in one probe after the other.
		waits []time.Duration
		// failsAfter is the silence in the last probe after which the service fails. 0: it does not.
		failsAfter time.Duration
	}{
		{"", []time.Duration{0, 6 * time.Second, 0, 6 * time.Second}, 0},
		{banner, []time.Duration{0, 20 * time.Second, 20 * time.Second}, 0},
		{"", []time.Duration{0, never}, InboundSilence},
		{banner, []time.Duration{6 * time.Second, never}, 6*time.Second + silenceMargin},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := servingService(&v1.Endpoint{Service: "smtp-inbound"})
			for i, wait := range c.waits {
				s.prober.Dial = func(context.Context, string, string) (net.Conn, error) {
					client, server := net.Pipe()
					go func() {
						defer server.Close()
						if c.first != "" {
							_, _ = io.WriteString(server, c.first)
						}
						time.Sleep(wait)
						_, _ = io.WriteString(server, "220 mx\r\n")
					}()
					return client, nil
				}
				probing := s.beginProbe(t.Context())
				if c.failsAfter > 0 && i == len(c.waits)-1 {
					advance(c.failsAfter)
					early := !s.serves()
					if advance(lastChance); early || s.serves() {
						t.Errorf("%+v: it fails too early (%t) or too late", c, early)
					}
				} else if err := probing.wait(); err != nil || !s.serves() {
					t.Errorf("%+v: probe %d: %v", c, i, err)
				}
				probing.stop()
			}
			advance(never) // the servers end
		})
	}
}

func TestADaemonThatAcceptsNoWaitingClientLooksHung(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s := servingService(&v1.Endpoint{Service: "imap", Host: "127.0.0.1", Port: uint32(l.Addr().(*net.TCPAddr).Port)})
	var signs hangSigns
	looksHung := func() bool { return signs.look(0, []*service{s}) }
	for range 2 {
		if looksHung() {
			t.Fatal("it looks hung without a client")
		}
	}
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if looksHung() {
		t.Fatal("one look is enough")
	}
	await.True(t, time.Minute, "it looks hung", looksHung)
}

func TestAClientWithoutAGreetingLooksLikeAHangOnlyWhereTheServerSpeaksFirst(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	looksHung := func(name string, tls v1.Tls) bool {
		s := servingService(&v1.Endpoint{Service: name, Tls: tls, Host: "127.0.0.1", Port: uint32(l.Addr().(*net.TCPAddr).Port)})
		return new(hangSigns).look(0, []*service{s})
	}
	await.True(t, time.Minute, "it looks hung", func() bool { return looksHung("submission", v1.Tls_TLS_STARTTLS) })
	if looksHung("submission", v1.Tls_TLS_IMPLICIT) || looksHung("jmap", v1.Tls_TLS_NONE) || looksHung("xmpp", v1.Tls_TLS_NONE) {
		t.Error("it looks hung although it waits for the client")
	}
}

func TestClientsThatWaitCauseFewProbes(t *testing.T) {
	for name, c := range map[string]struct {
		// waits returns the ages of the clients at a look.
		waits func(sinceStart time.Duration) []time.Duration
		// probes is their number in 30 looks.
		probes int
	}{
		"prompt greetings":       {func(time.Duration) []time.Duration { return []time.Duration{longWait / 2} }, 0},
		"one client in a tarpit": {func(since time.Duration) []time.Duration { return []time.Duration{since} }, 1},
		"ever new clients":       {func(time.Duration) []time.Duration { return []time.Duration{longWait, time.Minute} }, 10},
	} {
		var signs hangSigns
		start, probes := time.Now(), 0
		for i := range 30 {
			since := time.Duration(i) * lookEvery
			if signs.judge(kernelView{ungreeted: c.waits(since)}, start.Add(since)) {
				probes++
			}
		}
		if probes != c.probes {
			t.Errorf("%s: %d probes, want %d", name, probes, c.probes)
		}
	}
}
