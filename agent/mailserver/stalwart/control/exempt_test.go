package control

import (
	"net/netip"
	"testing"
)

func TestAConditionGainsAndLosesOnlyItsExemptions(t *testing.T) {
	one, two := []netip.Addr{netip.MustParseAddr("10.0.0.1")}, []netip.Addr{netip.MustParseAddr("10.0.0.2")}
	for name, c := range map[string]struct {
		before string
		change change
		want   string
	}{
		"the first":          {"true", change{add: one}, "remote_ip != '10.0.0.1'"},
		"a second":           {"remote_ip != '10.0.0.1'", change{add: two}, "remote_ip != '10.0.0.1' && remote_ip != '10.0.0.2'"},
		"it is there":        {"(true) && remote_ip != '10.0.0.1'", change{add: one}, "(true) && remote_ip != '10.0.0.1'"},
		"the last goes":      {"remote_ip != '10.0.0.1'", change{drop: one}, "true"},
		"it has another job": {"remote_ip != '10.0.0.1'", change{add: one, drop: one}, "remote_ip != '10.0.0.1'"},
		"the operator's own": {"a || b", change{add: one}, "remote_ip != '10.0.0.1' && (a || b)"},
		"one is replaced":    {"remote_ip != '10.0.0.1' && (a || b)", change{add: two, drop: one}, "remote_ip != '10.0.0.2' && (a || b)"},
		"an alternative":     {"remote_ip != '10.0.0.1' && a || b", change{add: two, drop: one}, "remote_ip != '10.0.0.2' && (remote_ip != '10.0.0.1' && a || b)"},
		"two brackets":       {"(a) || (b)", change{add: one}, "remote_ip != '10.0.0.1' && ((a) || (b))"},
	} {
		if got := c.change.applyToCondition(c.before); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
