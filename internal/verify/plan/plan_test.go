package plan

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

func backend(service, store string, nodes ...string) *v1.Backend {
	b := &v1.Backend{Name: service, Service: service, Store: store}
	for _, node := range nodes {
		endpoints := []*v1.Endpoint{{Host: node, Port: 1}}
		b.Servers = append(b.Servers, &v1.BackendServer{Node: node, GetsClients: true, Verdict: v1.Verdict_VERDICT_READY, Endpoints: endpoints})
	}
	return b
}

var only = []Account{{Address: "p@x.test"}}

func expect(t *testing.T, backends []*v1.Backend, accounts []Account, o Options, want ...string) {
	t.Helper()
	targets, err := Make(&v1.Traffic{Backends: backends}, accounts, o)
	got := slice.Map(targets, func(t Target) string {
		if t.Blocked() {
			return t.Host() + " " + t.Service + " " + strings.TrimPrefix(t.Obstacle.String(), "VERIFY_OBSTACLE_")
		}
		return t.Address() + " " + t.Service + " " + strings.TrimSuffix(t.Account.Address, "@x.test")
	})
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestEachStoreHasItsOwnAccount(t *testing.T) {
	backends := []*v1.Backend{
		backend(IMAP, "nfs", "a"), backend(IMAP, "local", "b"), backend(IMAP, "local", "c"),
		backend(MX, "", "b", "c", "relay"), backend(WebDAV, "files", "web"),
	}
	expect(t, backends, []Account{{"p@x.test", "nfs"}, {"q@x.test", "b"}}, Options{},
		"a:1 imap p", "b:1 smtp-inbound q", "b:1 imap q", "c smtp-inbound NO_ACCOUNT", "c imap NO_ACCOUNT",
		"relay:1 smtp-inbound p", "relay:1 smtp-inbound q", "web:1 webdav p")
	for _, accounts := range [][]Account{only, {{"p@x.test", "mistyped"}}} {
		if _, err := Make(&v1.Traffic{Backends: backends}, accounts, Options{}); !errors.Is(err, ErrWhichStore) {
			t.Errorf("%v: got %v", accounts, err)
		}
	}
}

func TestAnAccountWhoseStoreHasNoNodeIsNotTried(t *testing.T) {
	accounts := []Account{{"p@x.test", "nfs-1"}, {"q@x.test", "nfs-2"}}
	expect(t, []*v1.Backend{backend(IMAP, "nfs-1", "a")}, accounts, Options{}, "a:1 imap p", "nfs-2 imap NODE_LEFT")
}

func TestASenderGetsAMessageForEachOfAFewStores(t *testing.T) {
	backends := []*v1.Backend{backend(IMAP, "nfs-1", "a"), backend(IMAP, "nfs-2", "b"), backend(MX, "", "x", "y")}
	expect(t, backends, []Account{{"p@x.test", "nfs-1"}, {"q@x.test", "nfs-2"}}, Options{},
		"a:1 imap p", "b:1 imap q", "x:1 smtp-inbound p", "x:1 smtp-inbound q", "y:1 smtp-inbound p", "y:1 smtp-inbound q")
	if pairs := pair(make([]Target, 100), make([]Account, 100)); len(pairs) != 100*accountsOfASender {
		t.Errorf("100 senders and stores get %d messages", len(pairs))
	}
}

func TestOnlyNodesWithClientsAndAnAddressOfTheirOwnAreTried(t *testing.T) {
	imap, pop3, mx := backend(IMAP, "", "a", "b", "c"), backend(POP3, "", "a"), backend(MX, "", "x", "y")
	imap.Servers[1].GetsClients, pop3.Servers[0].GetsClients = false, false
	imap.Servers[2].Endpoints, mx.Servers[1].Endpoints = nil, mx.Servers[0].GetEndpoints()
	expect(t, []*v1.Backend{imap, pop3, mx, backend("lmtp", "", "a")}, only, Options{},
		"a:1 imap p", "a pop3 NODE_LEFT", "c imap UNSUPPORTED", "x smtp-inbound UNREACHABLE", "y smtp-inbound UNREACHABLE")
}

func TestThePortsOfAPublicAddress(t *testing.T) {
	backends := []*v1.Backend{backend(IMAP, "", "a"), backend(JMAP, "", "a")}
	o := Options{Via: []string{"pub"}}
	expect(t, backends, only, o, "a:1 imap p", "a:1 jmap p", "pub:143 imap p", "pub:443 jmap p")
	o.Ports = map[string]uint16{"imap": 0, "imap-tls": 1993, "jmap-tls": 8443}
	expect(t, backends, only, o, "a:1 imap p", "a:1 jmap p", "pub:1993 imap p", "pub:8443 jmap p")
}

func TestTheNamesForCertificates(t *testing.T) {
	traffic := &v1.Traffic{Backends: []*v1.Backend{backend(IMAP, "", "a")}}
	for given, want := range map[string]string{"": "pub a mail.x.test imap.x.test smtp.x.test x.test a.x.test", "own": "own"} {
		targets, _ := Make(traffic, only, Options{Via: []string{"pub"}, TLSNames: strings.Fields(given)})
		if node, public := targets[0].Names, targets[1].Names; strings.Join(node, " ") != want || !slices.Equal(public, []string{"pub"}) {
			t.Errorf("with %q: %q and %q", given, node, public)
		}
	}
}
