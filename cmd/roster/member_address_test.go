package main

import "testing"

func TestOneAddressOfAMemberGivesTheOther(t *testing.T) {
	for given, want := range map[[2]string][2]string{
		{"m1.example.org", ""}:    {"m1.example.org:7401", "m1.example.org:7400"},
		{"10.0.0.1:8401", ""}:     {"10.0.0.1:8401", "10.0.0.1:7400"},
		{"", "10.0.0.1:8400"}:     {"10.0.0.1:7401", "10.0.0.1:8400"},
		{"2001:db8::1", ""}:       {"[2001:db8::1]:7401", "[2001:db8::1]:7400"},
		{"192.0.2.1", "10.0.0.1"}: {"192.0.2.1:7401", "10.0.0.1:7400"},
		{"", ""}:                  {"127.0.0.1:7401", "127.0.0.1:7400"},
	} {
		place := memberFlags{dir: t.TempDir(), name: "m1", address: given[0], raftAddress: given[1]}
		err := place.fillFromHost(t.Context(), nil, true)
		if got := [2]string{place.address, place.raftAddress}; err != nil || got != want {
			t.Errorf("%q: got %q, %v, want %q", given, got, err, want)
		}
	}
}
