package takeover

import (
	"fmt"
	"slices"
	"testing"

	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
)

func TestANewNodeGetsTheListenersOfItsStore(t *testing.T) {
	listener := func(name, protocol, bind string) local.Listener {
		return local.Listener{Name: name, Protocol: protocol, Bind: []string{bind}}
	}
	for name, c := range map[string]struct {
		survey control.Survey
		want   []string
	}{
		"a new store": {control.Survey{}, []string{
			"imap 993", "jmap 443", "jmap 8080", "managesieve 4190", "pop3 995", "smtp-inbound 25", "submission 465", "webdav 443", "webdav 8080",
		}},
		"the operator's listeners": {control.Survey{Proxied: map[uint32]bool{587: true}, Listeners: []local.Listener{
			listener("sieve", "manageSieve", "[::]:4190"), listener("clients", "smtp", "0.0.0.0:587"), listener("filter", "smtp", "[::]:10025"),
		}}, []string{"managesieve 4190", "submission 587 with the header"}},
		"those of a first node": {control.Survey{Listeners: []local.Listener{
			listener("roster-jmap-8080", "http", "[::]:8080"), listener("roster-management-a", "http", "127.0.0.1:18080"),
		}}, []string{"jmap 8080", "webdav 8080"}},
		"separate ports for the web": {control.Survey{Listeners: []local.Listener{
			listener("roster-jmap-8080", "http", "[::]:8080"), listener("roster-webdav-8081", "http", "[::]:8081"),
		}}, []string{"jmap 8080", "webdav 8081"}},
	} {
		var got []string
		for _, s := range servicesOf(c.survey, []string{"10.0.0.11"}) {
			for _, e := range s.GetEndpoints() {
				text := fmt.Sprint(s.GetName(), " ", e.GetPort())
				if e.GetProxyProtocol() != 0 {
					text += " with the header"
				}
				got = append(got, text)
			}
		}
		if slices.Sort(got); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
