package postfix

import (
	"maps"
	"testing"
	"time"

	"roster/agent/mailserver"
	"roster/agent/mailserver/postfix/postconf"
	v1 "roster/proto/roster/v1"
)

func TestLimitsAreComparedWithTheRatesOfAgentAndBalancer(t *testing.T) {
	const agent, balancer = "192.0.2.11/32", "192.0.2.9/32"
	in := mailserver.Inspection{ProbeInterval: 5 * time.Second, Balancers: []string{"192.0.2.9"}}
	for _, c := range []struct {
		limit, unit, exempt string
		// want says whether each excess is certain.
		want map[string]bool
	}{
		{"0", "60s", "", nil},
		{"10", "60s", "", map[string]bool{agent: true, balancer: true}},
		{"20", "60", "", map[string]bool{balancer: true}},
		{"100", "1m", "", nil},
		{"100", "1h", "127.0.0.0/8, [::1]/128", map[string]bool{agent: false, balancer: true}},
		{"10", "60s", "192.0.2.8/29", nil},
		{"10", "60s", "!192.0.2.9 192.0.2.8/29", map[string]bool{balancer: true}},
		{"20", "60s", "cidr:/etc/postfix/trusted", map[string]bool{balancer: false}},
	} {
		got := map[string]bool{}
		settings := postconf.Values{connectionRate: c.limit, "anvil_rate_time_unit": c.unit, exceptions: c.exempt}
		for _, x := range excesses(settings, callersOf(&v1.Endpoint{Host: "192.0.2.11"}, in)) {
			got[network(x.caller.from)] = x.certain
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%v: %v, want %v", settings, got, c.want)
		}
	}
}
