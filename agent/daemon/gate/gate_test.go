package gate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"strconv"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// at returns a port at the mail host's address.
func at(port int) string     { return net.JoinHostPort(netns.Hub, strconv.Itoa(port)) }
func atIPv6(port int) string { return net.JoinHostPort(netns.HubIPv6, strconv.Itoa(port)) }

func TestClosedServicesRefuseNewSessionsAndKeepOpenOnes(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	if err := Works(t.Context()); err != nil {
		t.Fatal(err)
	}
	// The test's network has no DNS. A name that cannot be resolved means every
	// address.
	d, _ := h.daemon(Open(h.dir, []string{"mail"}), "mail",
		service("imap", at(143), atIPv6(143), at(993)), service("smtp", "mail.example.test:25"))
	h.set(d, daemon.Set{"imap": daemon.Open, "smtp": daemon.Open})
	h.observes(d, daemon.Set{"imap": daemon.Open, "smtp": daemon.Open})
	open := []session{h.session(at(143)), h.session(atIPv6(143)), h.session(at(993)), h.session(at(25)), h.session(atIPv6(25))}

	for _, want := range []daemon.Set{
		{"imap": daemon.Closed, "smtp": daemon.Open},
		{"imap": daemon.Open, "smtp": daemon.Closed},
		{"imap": daemon.Closed, "smtp": daemon.Closed},
	} {
		h.set(d, want)
		h.observes(d, want)
		for name, addresses := range map[string][]string{"imap": {at(143), atIPv6(143), at(993)}, "smtp": {at(25), atIPv6(25)}} {
			if want[name] == daemon.Open {
				h.accepts(addresses...)
			} else {
				h.refuses(addresses...)
			}
		}
		for _, s := range open {
			s.lives()
		}
	}
	for _, address := range []string{at(143), atIPv6(143), "127.0.0.1:143", "[::1]:25"} {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Errorf("the host cannot reach its own %s: %v", address, err)
			continue
		}
		_ = conn.Close()
	}

	h.set(d, daemon.Set{"imap": daemon.Open})
	h.observes(d, daemon.Set{"imap": daemon.Open, "smtp": daemon.Absent})
	for i, s := range open {
		if i < 3 {
			s.lives()
		} else {
			s.dies()
		}
	}
}

func TestTheInnerDriverRunsEverythingOrNothing(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	d, inner := h.daemon(Open(h.dir, []string{"mail"}), "mail",
		service("jmap", at(443)), service("webdav", at(443)), service("imap", at(143)), service("smtp-outbound"))
	for _, c := range []struct {
		want, inner       daemon.Set
		accepted, refused []string
	}{
		{
			want:     daemon.Set{"jmap": daemon.Open, "webdav": daemon.Absent, "imap": daemon.Absent, "smtp-outbound": daemon.Closed},
			inner:    daemon.Set{"jmap": daemon.Open, "webdav": daemon.Open, "imap": daemon.Open, "smtp-outbound": daemon.Closed},
			accepted: []string{at(443)}, refused: []string{at(143)},
		},
		{
			want:    daemon.Set{"jmap": daemon.Closed, "webdav": daemon.Absent, "imap": daemon.Absent, "smtp-outbound": daemon.Open},
			inner:   daemon.Set{"jmap": daemon.Open, "webdav": daemon.Open, "imap": daemon.Open, "smtp-outbound": daemon.Open},
			refused: []string{at(443), at(143)},
		},
		{
			want:    daemon.Set{},
			inner:   daemon.Set{"jmap": daemon.Absent, "webdav": daemon.Absent, "imap": daemon.Absent, "smtp-outbound": daemon.Absent},
			refused: []string{at(443), at(143)},
		},
	} {
		h.set(d, c.want)
		for name, mode := range c.inner {
			if inner.set[name] != mode {
				t.Errorf("%v: the inner driver was asked for %s %d, want %d", c.want, name, inner.set[name], mode)
			}
		}
		h.observes(d, c.want)
		h.accepts(c.accepted...)
		h.refuses(c.refused...)
	}
}

// selector is a driver that can close jmap and webdav separately on one port.
type selector struct{ *listener }

func (selector) ClosesAlone(service string) bool { return service == "jmap" || service == "webdav" }

func TestAServiceIsLeftToADriverThatClosesItAlone(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	table := Open(h.dir, []string{"mail"})
	_, inner := h.daemon(table, "mail", service("jmap", at(443)), service("webdav", at(443)), service("imap", at(143)))
	d := New(selector{inner}, table, inner.spec)
	both := daemon.Set{"jmap": daemon.Open, "webdav": daemon.Open, "imap": daemon.Open}
	for _, c := range []struct{ want, inner daemon.Set }{
		{both, both},
		{daemon.Set{"jmap": daemon.Open, "webdav": daemon.Closed, "imap": daemon.Open}, daemon.Set{"jmap": daemon.Open, "webdav": daemon.Closed, "imap": daemon.Open}},
		{daemon.Set{"jmap": daemon.Absent, "webdav": daemon.Open, "imap": daemon.Absent}, daemon.Set{"jmap": daemon.Absent, "webdav": daemon.Open, "imap": daemon.Open}},
		{daemon.Set{"jmap": daemon.Absent, "webdav": daemon.Absent, "imap": daemon.Open}, both}, // the table refuses both
	} {
		h.set(d, c.want)
		if !maps.Equal(inner.set, c.inner) {
			t.Errorf("%v: the inner driver was asked for %v, want %v", c.want, inner.set, c.inner)
		}
		h.observes(d, c.want)
	}
	h.refuses(at(443))

	// If the inner driver does not refuse a service, it is open.
	h.set(d, daemon.Set{"jmap": daemon.Open, "webdav": daemon.Closed, "imap": daemon.Open})
	inner.set = both
	h.observes(d, both)
}

// taken is a driver whose ports are used by another program.
type taken struct{ daemon.Driver }

func (taken) Observe(context.Context) (daemon.Observation, error) { return daemon.Observation{}, nil }

func (taken) Set(_ context.Context, want daemon.Set) error {
	if want.Runs() {
		return fmt.Errorf("imap: %w", daemon.ErrPortTaken)
	}
	return nil
}

func TestAnotherProgramKeepsItsClients(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	_, other := h.daemon(nil, "other", service("imap", at(143)), service("smtp", at(25)))
	if err := other.Set(t.Context(), daemon.Set{"imap": daemon.Open}); err != nil {
		t.Fatal(err)
	}
	d := New(taken{}, Open(h.dir, []string{"mail"}), daemon.Spec{Name: "mail", Services: other.spec.Services})
	for _, want := range []daemon.Set{{"imap": daemon.Open}, {"imap": daemon.Closed}} {
		if err := d.Set(t.Context(), want); !errors.Is(err, daemon.ErrPortTaken) {
			t.Errorf("set %v: %v", want, err)
		}
		h.accepts(at(143), at(25))
	}
	h.set(d, daemon.Set{})
	h.accepts(at(143), at(25))
	_, err := d.Observe(t.Context())
	if refused, err2 := d.(Refuser).Refuse(t.Context(), daemon.Set{"imap": daemon.Closed}, time.Hour); len(refused) > 0 || errors.Join(err, err2) != nil {
		t.Errorf("refused %v, error %v", refused, errors.Join(err, err2))
	}
	h.accepts(at(143), at(25))
}

func TestOnlyTheStartOfWhatAProcessLacksReplacesIt(t *testing.T) {
	d := &driver{spec: daemon.Spec{Name: "mail", Services: []*v1.ServiceClaim{service("imap", at(143)), service("pop3", at(110))}}, lacks: []string{"pop3"}}
	for _, c := range []struct{ want, inner daemon.Set }{
		{daemon.Set{"imap": daemon.Closed}, daemon.Set{"imap": daemon.Open, "pop3": daemon.Absent}},
		{daemon.Set{"imap": daemon.Closed, "pop3": daemon.Open}, daemon.Set{"imap": daemon.Open, "pop3": daemon.Open}},
	} {
		if got := d.innerSet(c.want, resolve(d.spec.Services).below(daemon.Open, c.want)); !maps.Equal(got, c.inner) {
			t.Errorf("%v: the inner driver is asked for %v, want %v", c.want, got, c.inner)
		}
	}
}
