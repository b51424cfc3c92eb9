package thishost

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"roster/internal/slice"
)

func TestAHostOffersOnlyAddressesThatOthersCanReach(t *testing.T) {
	parse := func(text string) []netip.Addr { return slice.Map(strings.Fields(text), netip.MustParseAddr) }
	for name, c := range map[string]struct{ own, named, source, want string }{
		"Debian's own name":              {own: "10.0.0.1", named: "127.0.1.1", want: "10.0.0.1"},
		"a name behind NAT":              {own: "10.0.0.1", named: "192.0.2.1", want: "10.0.0.1"},
		"no network":                     {named: "127.0.1.1"},
		"both families":                  {own: "2001:db8::1 10.0.0.1", want: "10.0.0.1"},
		"only IPv6":                      {own: "2001:db8::1", want: "2001:db8::1"},
		"several, and no hint":           {own: "10.0.2.15 10.0.0.1", named: "127.0.1.1", want: "10.0.2.15 10.0.0.1"},
		"several, and one has the name":  {own: "172.17.0.1 10.0.0.1", named: "10.0.0.1", want: "10.0.0.1"},
		"the route comes before a name":  {own: "192.0.2.1 10.0.0.1", named: "192.0.2.1", source: "10.0.0.1", want: "10.0.0.1"},
		"a peer whose name is loopback":  {own: "10.0.0.1", source: "127.0.0.1", want: "10.0.0.1"},
		"a peer with IPv6":               {own: "10.0.0.1 2001:db8::1", source: "2001:db8::1", want: "2001:db8::1"},
		"a source that may be temporary": {own: "2001:db8::1 2001:db8::f", source: "2001:db8::f", want: "2001:db8::1 2001:db8::f"},
	} {
		facts := Facts{Own: parse(c.own), Named: parse(c.named)}
		if c.source != "" {
			facts.Source = netip.MustParseAddr(c.source)
		}
		if got := facts.Candidates(); !slices.Equal(got, parse(c.want)) {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}
