package trust

import (
	"strings"
	"testing"
)

func TestTheFirstEntryWithTheWholeBalancerDecides(t *testing.T) {
	for _, c := range []struct {
		list, balancer string
		want           bool
	}{
		{"127.0.0.0/8 10.0.0.0/24", "10.0.0.9", true},
		{"10.0.0.11 10.0.0.12", "10.0.0.9", false},
		{"!10.0.0.9 10.0.0.0/24", "10.0.0.9", false},
		{"10.0.0.0/24 !10.0.0.9", "10.0.0.9", true},
		{"!10.0.0.9 10.0.0.0/24", "10.0.0.8/31", true},
		{"10.0.0.0/28", "10.0.0.0/24", true},
		{"10.0.0.11 10.0.0.12", "10.0.0.0/24", false},
		{"0.0.0.0/0 fd00::/8", "fd00::9", true},
		{"0.0.0.0/0", "fd00::9", false},
	} {
		balancer, _ := Network(c.balancer)
		if got := Has(strings.Fields(c.list), balancer); got != c.want {
			t.Errorf("%q trusts %s: %v", c.list, c.balancer, got)
		}
	}
}
