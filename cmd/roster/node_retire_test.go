package main

import (
	"errors"
	"testing"

	"roster/client/identity"
)

func TestRootDoesNotRetireTheHostOfItsOwnMember(t *testing.T) {
	for caller, want := range map[identity.Identity]error{
		identity.RootOf("mail", "m1"):                       errCallerLeaves,
		identity.RootOf("mail", "m2"):                       nil,
		{Cluster: "mail", Role: identity.Admin, Name: "m1"}: nil,
	} {
		if err := checkCallerStays(caller, []string{"m1"}); !errors.Is(err, want) {
			t.Errorf("%v: got %v", caller, err)
		}
	}
}
