package dovecot

import (
	"strings"
	"testing"
)

func TestAPortForTheBalancerMustTrustOne(t *testing.T) {
	for lists, want := range map[[2]string]bool{
		{"", ""}:                              true,
		{"192.0.2.9", ""}:                     false,
		{"192.0.2.8", "192.0.2.9"}:            true,
		{"::1 192.0.2.8/30", "::2 192.0.2.9"}: false,
		{"192.0.2.9", "192.0.2.0/24"}:         false,
	} {
		if got := trustsNone(strings.Fields(lists[0]), strings.Fields(lists[1])); got != want {
			t.Errorf("%q: %v", lists, got)
		}
	}
}
