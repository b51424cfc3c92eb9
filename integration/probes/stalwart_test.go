package probes_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/health/check"
	"roster/agent/health/probe"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/require"
	"roster/integration/rig/wire"
	v1 "roster/proto/roster/v1"
)

// ports has the ports of each Stalwart, with the kind of TLS that each port uses.
var ports = []struct {
	service, protocol string
	port              uint32
	speaks            v1.Tls
}{
	{"imap", "imap", 143, v1.Tls_TLS_STARTTLS},
	{"imap", "imap", 993, v1.Tls_TLS_IMPLICIT},
	{"smtp-inbound", "smtp", 25, v1.Tls_TLS_STARTTLS},
	{"submission", "smtp", 465, v1.Tls_TLS_IMPLICIT},
	{"jmap", "http", 8080, v1.Tls_TLS_NONE},
	{"webdav", "http", 443, v1.Tls_TLS_IMPLICIT},
}

// cluster has some nodes in memory, with one Stalwart each.
type cluster struct {
	store *fakestalwart.Store
	hosts []*wire.Host
}

func startStalwarts(t *testing.T, nodes int) *cluster {
	t.Helper()
	dir := t.TempDir()
	store, err := fakestalwart.OpenStore(filepath.Join(dir, "store"))
	must(t, err)
	c, network := &cluster{store: store}, wire.New()
	must(t, store.AddUsers("example.test", "right", "ann", "ben"))
	for _, p := range ports {
		_, err := store.Create("x:NetworkListener", map[string]any{"name": fmt.Sprint(p.protocol, p.port), "protocol": p.protocol,
			"implicitTls": p.speaks == v1.Tls_TLS_IMPLICIT, "bind": map[string]any{fmt.Sprint("[::]:", p.port): true}})
		must(t, err)
	}
	config := filepath.Join(dir, "config.json")
	must(t, os.WriteFile(config, []byte("{}"), 0o600))
	for i := range nodes {
		name := fmt.Sprintf("mail-%d", i+1)
		host := network.Host(name)
		ip, _, _ := net.SplitHostPort(host.Address(1))
		p, err := fakestalwart.Start(fakestalwart.Options{
			Config: config, Store: store, Log: io.Discard, Dial: host.Dial,
			Env: func(variable string) string { return map[string]string{"STALWART_HOSTNAME": name}[variable] },
			Listen: func(address string) (net.Listener, error) {
				return host.Listen(fakestalwart.ReplaceUnspecified(address, ip))
			},
		})
		must(t, err)
		t.Cleanup(p.Kill)
		c.hosts = append(c.hosts, host)
	}
	return c
}

func (c *cluster) endpoint(node int, service string, port uint32, way v1.Tls) *v1.Endpoint {
	host, _, _ := net.SplitHostPort(c.hosts[node].Address(1))
	return &v1.Endpoint{Service: service, Host: host, Port: port, Tls: way}
}

// probeCase is an endpoint that an operator may have configured, rightly or wrongly.
type probeCase struct {
	endpoint *v1.Endpoint
	right    bool
}

// probeCases returns the right settings of a node, and every kind of wrong setting.
func (c *cluster) probeCases(node int) []probeCase {
	var all []probeCase
	for _, p := range ports {
		for _, way := range []v1.Tls{v1.Tls_TLS_NONE, v1.Tls_TLS_STARTTLS, v1.Tls_TLS_IMPLICIT} {
			e := c.endpoint(node, p.service, p.port, way)
			all = append(all, probeCase{e, way == p.speaks || way == v1.Tls_TLS_NONE && p.speaks == v1.Tls_TLS_STARTTLS})
		}
		proxied := c.endpoint(node, p.service, p.port, p.speaks)
		proxied.ProxyProtocol = []v1.ProxyProtocol{v1.ProxyProtocol_PROXY_PROTOCOL_V1, v1.ProxyProtocol_PROXY_PROTOCOL_V2}[node%2]
		all = append(all, probeCase{proxied, false})
	}
	// The port of another service.
	return append(all,
		probeCase{c.endpoint(node, "imap", 25, v1.Tls_TLS_NONE), false},
		probeCase{c.endpoint(node, "imap", 8080, v1.Tls_TLS_NONE), false},
		probeCase{c.endpoint(node, "jmap", 143, v1.Tls_TLS_NONE), false},
		probeCase{c.endpoint(node, "webdav", 993, v1.Tls_TLS_IMPLICIT), false},
	)
}

func TestADayOfProbesAndChecksBansNobody(t *testing.T) {
	require.Long(t)
	// Probes retry wrong settings after fixed times, so a slow pace tests them equally
	// well.
	aDay(t, 3, 15*time.Minute)
}

func TestADayOfProbesAtTheNormalPaceBansNobody(t *testing.T) {
	require.Soak(t)
	aDay(t, 2, 10*time.Second)
}

func aDay(t *testing.T, nodes int, pace time.Duration) {
	if require.UnderRace() {
		// The race detector can crash if the timers of a bubble fire on several threads
		// (go.dev/issue/78156), and this test has very many. More nodes would only add time.
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
		nodes = 2
	}
	synctest.Test(t, func(t *testing.T) {
		c := startStalwarts(t, nodes)
		day, ends := context.WithCancel(t.Context())
		time.AfterFunc(24*time.Hour, ends)
		var all sync.WaitGroup
		for node := range nodes {
			prober := &probe.Prober{Dial: func(ctx context.Context, _, address string) (net.Conn, error) {
				return c.hosts[node].Dial(ctx, address)
			}}
			probeCases, start := c.probeCases(node), time.Now()
			for i, q := range probeCases {
				all.Go(func() {
					// The probes do not begin at the same time, since Stalwart refuses
					// more than 5 SMTP connections a second.
					at := start.Add(time.Duration(i) * pace / time.Duration(len(probeCases)))
					for ; day.Err() == nil; at = at.Add(pace) {
						time.Sleep(time.Until(at))
						if err := prober.Check(t.Context(), q.endpoint); (err == nil) != q.right {
							t.Errorf("after %s: %v: %v", time.Since(start), q.endpoint, err)
							return
						}
					}
				})
			}
			for password, want := range map[string]check.Status{"right": check.Works, "wrong": check.Misconfigured} {
				file := filepath.Join(t.TempDir(), "password")
				must(t, os.WriteFile(file, []byte(password), 0o600))
				user := map[string]string{"right": "ann", "wrong": "ben"}[password]
				k, err := check.New(check.Config{User: user, PasswordFile: file, Prober: prober, Interval: max(pace, check.DefaultInterval)},
					[]*v1.ServiceClaim{{Name: "imap", Endpoints: []*v1.Endpoint{c.endpoint(node, "imap", 143, v1.Tls_TLS_NONE)}}})
				must(t, err)
				all.Go(func() { _ = k.Run(day) })
				all.Go(func() {
					for time.Sleep(time.Minute); day.Err() == nil; time.Sleep(time.Minute) {
						if s := k.State(); s.Status != want {
							t.Errorf("%s's check says %s: %v", user, s.Status, s.Err)
							return
						}
					}
				})
			}
		}
		all.Wait()
		// A ban applies to every port, and also to clients that did nothing wrong.
		for node := range nodes {
			p := probe.Prober{Dial: func(ctx context.Context, _, address string) (net.Conn, error) {
				return c.hosts[node].Dial(ctx, address)
			}}
			if err := p.Check(t.Context(), c.endpoint(node, "imap", 143, v1.Tls_TLS_NONE)); err != nil {
				t.Errorf("after the day: %v", err)
			}
		}
	})
}

func TestANodeWithoutItsStoreGreetsAndFailsItsCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startStalwarts(t, 1)
		file := filepath.Join(t.TempDir(), "password")
		must(t, os.WriteFile(file, []byte("right"), 0o600))
		prober := &probe.Prober{Dial: func(ctx context.Context, _, address string) (net.Conn, error) { return c.hosts[0].Dial(ctx, address) }}
		for _, p := range ports {
			// Clients do not log in at port 25. Stalwart answers a repeated login by JMAP from its memory.
			if p.service == "smtp-inbound" || p.service == "jmap" {
				continue
			}
			endpoint := c.endpoint(0, p.service, p.port, p.speaks)
			k, err := check.New(check.Config{User: "ann", PasswordFile: file, Prober: prober}, []*v1.ServiceClaim{{Name: p.service, Endpoints: []*v1.Endpoint{endpoint}}})
			must(t, err)
			ctx, cancel := context.WithCancel(t.Context())
			ended := make(chan error, 1)
			go func() { ended <- k.Run(ctx) }()
			for _, step := range []struct {
				away bool
				want check.Status
			}{{false, check.Works}, {true, check.Fails}, {false, check.Works}} {
				must(t, c.store.SetAway("mail-1", step.away))
				time.Sleep(2 * time.Minute)
				if s := k.State(); s.Status != step.want {
					t.Errorf("%s, store away %t: the check says %s: %v", endpoint, step.away, s.Status, s.Err)
				}
				if err := prober.Check(t.Context(), endpoint); err != nil {
					t.Errorf("%s, store away %t: %v", endpoint, step.away, err)
				}
			}
			cancel()
			if err := <-ended; !errors.Is(err, context.Canceled) {
				t.Error(err)
			}
		}
	})
}
