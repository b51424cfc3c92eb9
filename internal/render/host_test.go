package render

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func TestNginxGetsNoNameWithoutAnAddress(t *testing.T) {
	one, two := nodeOf(1, "", "imap:143"), nodeOf(2, "", "imap:143")
	one.Claims.Services[0].Endpoints[0].Host, two.Claims.Services[0].Endpoints[0].Host = "one.test", "two.test"
	for _, c := range []struct {
		format  string
		unknown []string
		hasTwo  bool
	}{
		{"nginx", nil, true},
		{"nginx", []string{"two.test"}, false},
		{"nginx", []string{"one.test", "two.test"}, true}, // the file is for another host
		{"haproxy", []string{"two.test"}, true},
	} {
		host := Host{LookUp: func(name string) ([]netip.Addr, bool) { return nil, slices.Contains(c.unknown, name) }}
		file, err := Named(c.format)(inputOf(one, two), allowing(Options{Host: host}))
		noted := slices.ContainsFunc(file.Notes, func(n Note) bool { return n.Kind == NoAddress })
		if err != nil || strings.Contains(string(file.Text), "two.test:143") != c.hasTwo || noted == c.hasTwo {
			t.Errorf("%+v: %v\n%s", c, err, file.Text)
		}
	}
}
