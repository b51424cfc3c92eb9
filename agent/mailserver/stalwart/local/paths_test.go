package local

import (
	"fmt"
	"slices"
	"testing"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

func claimsAt(ports map[string]uint32) (claims []*v1.ServiceClaim) {
	for _, name := range append(WebServices(), "imap") {
		if port, listed := ports[name]; listed {
			claims = append(claims, &v1.ServiceClaim{Name: name, Endpoints: []*v1.Endpoint{{Host: "10.0.0.1", Port: port}}})
		}
	}
	return claims
}

func TestEachPortRefusesTheServicesOfOtherPorts(t *testing.T) {
	var listeners []Listener
	for _, port := range []string{"1", "2", "3", "4"} {
		listeners = append(listeners, Listener{Name: port, Bind: []string{"[::]:" + port}})
	}
	for _, c := range []struct {
		ports            map[string]uint32
		shared, refusals string
	}{
		{map[string]uint32{"jmap": 1, "imap": 2}, "[]", "[]"},
		{map[string]uint32{"jmap": 1, "webdav": 1}, "[jmap webdav]", "[]"},
		{map[string]uint32{"jmap": 1, "webdav": 2}, "[]", "[{1 webdav} {2 jmap}]"},
		{map[string]uint32{"jmap": 1, "webdav": 1, "exchange": 1}, "[exchange jmap webdav]", "[]"},
		{map[string]uint32{"jmap": 1, "webdav": 2, "exchange": 1}, "[exchange jmap]", "[{1 webdav} {2 exchange} {2 jmap}]"},
		{map[string]uint32{"jmap": 1, "webdav": 1, "exchange": 3}, "[jmap webdav]", "[{3 jmap} {3 webdav}]"},
	} {
		claims := claimsAt(c.ports)
		if shared, refusals := fmt.Sprint(OnOnePort(claims)), fmt.Sprint(Refusals(listeners, claims)); shared != c.shared || refusals != c.refusals {
			t.Errorf("%v: %s share a port, with the refusals %s", c.ports, shared, refusals)
		}
	}
}

func TestANodeOfJMAPKeepsAnsweringExchangeClients(t *testing.T) {
	st := &Stalwart{OnePort: WebServices()}
	for _, c := range []struct {
		want         daemon.Set
		refused, off []string
	}{
		{daemon.Set{"jmap": daemon.Open}, []string{"webdav"}, []string{"exchange"}},
		{daemon.Set{"jmap": daemon.Open, "exchange": daemon.Open}, []string{"webdav"}, nil},
		{daemon.Set{"jmap": daemon.Closed, "webdav": daemon.Open}, []string{"exchange", "jmap"}, nil},
		{daemon.Set{"exchange": daemon.Open}, []string{"jmap", "webdav"}, nil},
	} {
		st.SetWanted(c.want)
		if refused, off := st.ToRefuse(), st.OffWithOpenPaths(); !slices.Equal(refused, c.refused) || !slices.Equal(off, c.off) {
			t.Errorf("with %v, it refuses %v, and %v count as off", c.want, refused, off)
		}
	}
	st.OnePort = []string{"jmap", "webdav"}
	if st.SetWanted(daemon.Set{"webdav": daemon.Open}); slices.Contains(st.ToRefuse(), "exchange") {
		t.Error("it refuses a service that the config does not list")
	}
}
