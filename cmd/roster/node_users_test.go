package main

import "testing"

func TestAnAddressWithATagIsExplainedAsItsUser(t *testing.T) {
	for address, want := range map[string]string{
		"Ann+a+b@Example.org": "ann@example.org", "ann+tag": "ann", "+49@example.org": "+49@example.org", "dora@a@b": "dora@a@b",
	} {
		if got := loginName(address); got != want {
			t.Errorf("%s is the user %s, want %s", address, got, want)
		}
	}
}
