package control

import (
	"strings"
	"testing"
)

func TestTheAddressesInARuleForRelayingAreFound(t *testing.T) {
	for condition, want := range map[string]string{
		"!is_empty(authenticated_as)":                 "",
		"remote_ip == '10.0.0.9' || remote_ip=='::1'": "10.0.0.9/32 ::1/128",
		"starts_with(remote_ip, '10.0.')":             "10.0.0.0/16",
		"is_ip_in_cidr(remote_ip, '10.0.0.0/24')":     "10.0.0.0/24",
		"key_exists('relays', remote_ip)":             "unknown",
	} {
		networks, complete := networksIn(object{"match": map[string]any{"0": map[string]any{"if": condition, "then": "true"}}, "else": "false"})
		if !complete {
			networks = []string{"unknown"}
		}
		if got := strings.Join(networks, " "); got != want {
			t.Errorf("%s: %q", condition, got)
		}
	}
}
