package local

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"sync"
	"syscall"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/host/procfs"
	"roster/agent/host/procwatch"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/registry"
	"roster/proto/hostport"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// API returns the client for the management API of a process. Each process has its own
// login, so that a password that one process refused does not affect the next one.
func (st *Stalwart) API(p Process) registry.Client {
	st.mu.Lock()
	defer st.mu.Unlock()
	c := st.clients.Of(p)
	if *c == (admin.Client{}) {
		*c = admin.New(cmp.Or(p.Environment(LoginVariable), st.Config.GetAdmin()), st.Config.GetPasswordFile())
	}
	if !c.IsLocal() {
		*c = c.At(st.locate(p))
	}
	return registry.Client{Client: *c}
}

// locate returns the URL of a process's management API. local is true if requests can come
// from loopback. Stalwart exempts those from its rules for paths, and from bans.
//
// If the driver did not start the process, the API is at the configured management port, at
// the ports of the web services, or at 8080, the default port of a new Stalwart.
func (st *Stalwart) locate(p Process) (base string, local bool) {
	if port := p.Environment(PortVariable); port != "" {
		return "http://127.0.0.1:" + port, true
	}
	var places []*v1.Endpoint
	if st.IsForeign() && st.Config.GetManagementPort() != 0 {
		places = append(places, &v1.Endpoint{Host: "127.0.0.1", Port: st.Config.GetManagementPort()})
	} else {
		places = append(st.Spec.Endpoints([]string{"jmap", "webdav", "exchange"}), &v1.Endpoint{Host: "127.0.0.1", Port: 8080})
	}
	url := func(e *v1.Endpoint, host string) string {
		scheme := "http://"
		if e.GetTls() == v1.Tls_TLS_IMPLICIT {
			scheme = "https://"
		}
		return scheme + hostport.Join(host, e.GetPort())
	}
	listening, _ := sockets.At(sockets.Listening, places) // without the list, the first endpoint is used
	for _, e := range places {
		for _, s := range sockets.Among(listening, []*v1.Endpoint{e}) {
			if !sockets.Held(p.PID, []sockets.Socket{s}) {
				continue
			}
			if s.IP.IsUnspecified() {
				return url(e, "127.0.0.1"), true
			}
			return url(e, s.IP.String()), true
		}
	}
	return url(places[0], places[0].GetHost()), false
}

// Port returns the management port of an instance.
func (st *Stalwart) Port(instance string) int {
	port := int(st.Config.GetManagementPort())
	if instance == "b" {
		port++
	}
	return port
}

// AwaitAPI waits until a new process answers at its management API. It returns
// false if the process has ended.
func (st *Stalwart) AwaitAPI(ctx context.Context) bool {
	ctx, stop := procwatch.WhileProgressing(ctx, st.Current(ctx).ID, st.Spec.StartAdvanced)
	defer stop()
	for tries := 0; ; tries++ {
		r := st.Current(ctx)
		if r.PID == 0 {
			return false
		}
		if _, err := st.API(r).Do(ctx, http.MethodGet, "/healthz/live", nil, nil); !errors.Is(err, syscall.ECONNREFUSED) {
			return true
		}
		if !pause.For(ctx, pause.Doubled(10*time.Millisecond, time.Second, tries)) {
			return true // the next call reports the error
		}
	}
}

// PerProcess has one value for each process that runs. It is safe for concurrent use, but the values are not.
type PerProcess[T any] struct {
	mu     sync.Mutex
	values map[procfs.ID]*T
}

// Of returns the value of a process, which is zero at first.
func (m *PerProcess[T]) Of(p Process) *T {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.values == nil {
		m.values = make(map[procfs.ID]*T)
	}
	maps.DeleteFunc(m.values, func(id procfs.ID, _ *T) bool { return id.PID != 0 && !id.Alive() })
	if m.values[p.ID] == nil {
		m.values[p.ID] = new(T)
	}
	return m.values[p.ID]
}
