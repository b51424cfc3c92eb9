package main

import (
	"slices"
	"testing"

	"roster/client/identity"
	"roster/integration/rig/require"
	"roster/server/trust/authority"
)

func TestSkippingTheWaitLocksOutOnlyTheUsersThatItNames(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	active, absent := c.user("anna", "viewer"), c.user("ben", "viewer")
	away := c.join("m2") // it never starts, so each step waits for it
	followed := func() bool {
		members, _ := authority.Waiting(c.first.member.State())
		return !slices.Contains(members, "m1")
	}
	c.admin("ca", "rotate")
	c.admin("ca", "rotate", "--skip-waiting", "--yes")
	c.until("the member has a certificate of the new authority", followed)
	if _, err := c.as(active, "node", "list"); err != nil {
		t.Fatal(err)
	}
	out := c.admin("ca", "status", "-o", "json")
	waiting := decode[struct {
		Users []string `json:"waiting_users"`
	}](t, out).Users
	if !slices.Contains(waiting, "ben") || slices.Contains(waiting, "anna") {
		t.Errorf("the replacement waits for the users %v", waiting)
	}
	c.admin("ca", "rotate", "--skip-waiting", "--yes")
	c.until("the member trusts only the new authority", followed)

	c.admin("node", "list")
	if _, err := c.as(active, "node", "list"); err != nil {
		t.Errorf("a user who ran a command during the replacement: %v", err)
	}
	if files := identity.In(absent); len(files.Certificates()) != 2 {
		t.Errorf("the absent user's files have changed")
	}
	// The member that was left behind joins again, as the command says.
	c.ok(away.with("join", c.token("member"))...)
	c.start(away)
	c.until("the user no longer trusts the old authority", func() bool {
		_, err := c.as(active, "node", "list")
		return err == nil && len(identity.In(active).Certificates()) == 2
	})
}

func TestTheAdminWhoSkipsTheLastWaitKeepsAccess(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	anna := c.user("anna", "admin")
	c.admin("ca", "rotate")
	state := c.first.member.State
	c.until("the new authority issues certificates", func() bool { return state().Authorities().GetIssuer() == 1 })
	if _, err := c.as(anna, "ca", "rotate", "--skip-waiting", "--yes"); err != nil {
		t.Fatal(err)
	}
	c.until("the member trusts only the new authority", func() bool {
		members, _ := authority.Waiting(state())
		return len(members) == 0 && len(state().Authorities().GetAuthorities()) == 1
	})
	if _, err := c.as(anna, "node", "list"); err != nil {
		t.Error(err)
	}
}
