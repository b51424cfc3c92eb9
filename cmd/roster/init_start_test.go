package main

import "testing"

func TestOtherMembersGetAddressesLikeTheFirst(t *testing.T) {
	for first, want := range map[string]string{
		"mail-1.example.org:7401": "$(hostname -s).example.org:7401",
		"MAIL-1:8000":             "$(hostname -s):8000",
		"m1.example.org:7400":     "$(hostname -f):7400",
		"10.0.0.11:7401":          `$(ip route get 10.0.0.11 | grep -oP 'src \K\S+'):7401`,
		"[2001:db8::1]:7401":      `[$(ip route get 2001:db8::1 | grep -oP 'src \K\S+')]:7401`,
	} {
		if got := addressLike(first, "mail-1"); got != want {
			t.Errorf("%s: got %s, want %s", first, got, want)
		}
	}
}
