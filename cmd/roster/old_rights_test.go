package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"roster/client"
	"roster/client/identity"
	"roster/fsm"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/proto/reasons"
	"roster/server/raftnode"
)

// wantNoRights checks that the certificate in a former member's folder is refused.
func (c *ownCluster) wantNoRights(what string, m *ownMember) {
	c.t.Helper()
	again := c.newMember(m.name)
	for _, args := range [][]string{
		{"user", "create", "eve", "--role", "admin", "--out", filepath.Join(c.t.TempDir(), "eve")},
		{"node", "list"},
		again.with("join"),
	} {
		if _, err := c.as(m.dir, args...); client.Reason(err) != "REVOKED" {
			c.t.Errorf("%s runs %v: %v", what, args, err)
		}
	}
}

func (c *ownCluster) wantEnded(token string) {
	c.t.Helper()
	if _, err := verb(c.t, c.newMember("m9").with("join", token, "--member", c.first.address)...); client.Reason(err) != reasons.TokenUnknown {
		c.t.Errorf("a token of the old history: %v", err)
	}
}

func TestARestoreEndsTheRightsOfOldMembersAndTokens(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	old, listed, token := c.first, c.join("m2"), c.token("member")
	restore := c.backup()
	later := c.join("m3")
	old.stop()

	c.first = c.newMember("m1")
	c.ok(c.first.with(restore...)...)
	c.start(c.first)
	c.wantNoRights("the member whose name the new one has", old)
	c.wantNoRights("a member in the snapshot", listed)
	c.wantNoRights("a member that joined after the snapshot", later)
	c.wantEnded(token)

	if _, err := verb(t, listed.with("join", c.token("member"))...); client.Reason(err) != "WRONG_CLUSTER" {
		t.Errorf("a data folder of the old history joins: %v", err)
	}
	c.addVoter("m2")
	c.wantNoRights("a member whose name is in use again", listed)
	c.join("m3")
	c.wantNoRights("a member that joined after the snapshot, and whose name is in use again", later)
	if _, err := c.as(c.first.dir, "user", "create", "ben", "--role", "admin", "--out", filepath.Join(t.TempDir(), "ben")); err != nil {
		t.Errorf("the restored member: %v", err)
	}
}

// A member applies its log only after it has found a leader, and takes calls before that.
func TestARevokedUserCanDoNothingWhileAMemberStarts(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	eve, ann := c.user("eve", "admin"), c.user("ann", "admin")
	c.admin("certs", "revoke", "user/eve", "--yes")
	for _, args := range [][]string{
		{"freeze", "--for", "1h", "--reason", "test"},
		{"token", "list"},
		{"member", "snapshot", "save", filepath.Join(t.TempDir(), "snapshot")},
	} {
		c.first.stop()
		c.start(c.first)
		if _, err := c.as(eve, args...); client.Reason(err) != "REVOKED" {
			t.Errorf("%v: %v", args, err)
		}
	}
	if events := c.admin("event", "list", "-o", "json"); strings.Contains(events, `"`+fsm.EventFreezeCreated+`"`) {
		t.Errorf("the revoked user has frozen the cluster: %s", events)
	}
	c.first.stop()
	c.start(c.first)
	if _, err := c.as(ann, "user", "create", "ben", "--role", "viewer", "--out", filepath.Join(t.TempDir(), "ben")); err != nil {
		t.Errorf("another admin: %v", err)
	}
}

func TestTheHTTPPortOfAStartingMemberRefusesOnlyTheRevokedCertificate(t *testing.T) {
	require.Real(t)
	t.Parallel()
	require.TLSClients(t)
	c := startOwnCluster(t)
	revoked := c.user("eve", "admin")
	c.admin("certs", "revoke", "user/eve", "--yes")
	issuedAgain := c.user("eve", "admin")
	c.first.stop()
	c.first.http = loopback.FreeAddress(t)
	c.start(c.first)
	const call = "AuthorityService/ListTokens"
	if err := curlCall(c.first, revoked, call); err == nil {
		t.Error("the revoked certificate reads the tokens")
	}
	c.admin("token", "list") // it waits for the leader
	if err := curlCall(c.first, issuedAgain, call); err != nil {
		t.Errorf("the new certificate: %v", err)
	}
}

func TestARestoreAdmitsNoOlderUser(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	users := []string{c.adminDir(), c.user("eve", "admin"), c.user("vic", "viewer"), c.user(identity.HostPrefix+"master", "operator")}
	balancer := c.user(identity.HostPrefix+"lb", "viewer")
	restore := c.backup()
	users = append(users, c.user("newer", "admin"))
	c.admin("certs", "revoke", "user/eve", "--yes")
	restoreWith := func(flags ...string) {
		c.first.stop()
		c.first = c.newMember("m1")
		c.ok(c.first.with(append(restore, flags...)...)...)
		c.start(c.first)
	}

	restoreWith()
	c.admin("token", "list")
	for _, dir := range users {
		if _, err := c.as(dir, "node", "list"); client.Reason(err) != "REVOKED" {
			t.Errorf("%s: %v", dir, err)
		}
	}
	for _, dir := range []string{balancer, c.user("vic", "viewer")} {
		if _, err := c.as(dir, "node", "list"); err != nil {
			t.Errorf("%s: %v", dir, err)
		}
	}

	restoreWith("--allow-revoked-users")
	if _, err := c.as(users[1], "node", "list"); err != nil {
		t.Errorf("with consent: %v", err)
	}
}

func TestARecoveryEndsTheRightsOfOldMembersAndTokens(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	lost, token := c.addVoter("m2"), c.token("member")
	lost.stop()
	c.first.stop()
	c.ok("member", "recover", "--data", c.first.dir, "--yes")
	c.start(c.first)
	c.admin("node", "list")
	c.wantNoRights("the lost member", lost)
	c.wantEnded(token)
}

func TestARecoveryAdmitsNoUserWhoseRevocationItHasMissed(t *testing.T) {
	require.Real(t)
	t.Parallel()
	for _, consents := range []bool{false, true} {
		c := startOwnCluster(t)
		survivor, third := c.addVoter("m2"), c.addVoter("m3")
		eve, balancer := c.user("eve", "admin"), c.user(identity.HostPrefix+"lb", "viewer")
		admin := identity.In(c.adminDir())
		survivor.stop()
		c.until("a majority has the revocation", func() bool {
			// The command fails without the survivor's answer.
			_, _ = verb(t, "certs", "revoke", "user/eve", "--yes", "--timeout", "2s", "--member", c.first.address, "--ca", admin.CA, "--cert", admin.Cert, "--key", admin.Key)
			return !third.member.State().RevokedAt("user/eve").IsZero()
		})
		c.first.stop()
		third.stop()
		c.first = survivor
		c.ok("member", "recover", "--data", survivor.dir, "--yes", fmt.Sprint("--allow-revoked-users=", consents))
		c.start(survivor)
		if _, err := c.as(balancer, "node", "list"); err != nil {
			t.Errorf("a balancer: %v", err)
		}
		if _, err := c.as(eve, "token", "list"); (client.Reason(err) == "REVOKED") == consents {
			t.Errorf("with consent: %v; the revoked admin: %v", consents, err)
		}
		if !consents {
			c.admin("token", "list") // with the certificate that the recovery has written
		}
	}
}

func TestARestoreCountsOnlyMembersWithAVote(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	c.join("m2")
	c.join("m3")
	restore := c.backup()
	if _, err := verb(t, c.newMember("new").with(restore...)...); !errors.Is(err, raftnode.ErrMajorityAlive) {
		t.Errorf("the only voter runs: %v", err)
	}
	c.addVoter("m4").stop()
	if _, err := verb(t, c.newMember("new").with(restore...)...); err != nil {
		t.Errorf("one of two voters runs: %v", err)
	}
}

func TestAfterARestoreCertificatesNewerThanTheSnapshotCanBeRevoked(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	restore := c.backup()
	config := writeFile(t, filepath.Join(c.dir, "agent.yaml"), "node: mail-1\ndir: agent\n")
	c.ok("agent", "join", c.token("agent"), "--config", config, "--timeout", "1m")
	folders := map[string]string{"user/anna": c.user("anna", "admin"), "agent/mail-1": filepath.Join(c.dir, "agent"), "member/m2": c.join("m2").dir}
	c.first.stop()
	c.first = c.newMember("m1")
	c.ok(c.first.with(append(restore, "--allow-revoked-users")...)...)
	c.start(c.first)
	for party, dir := range folders {
		if answer := decode[struct{ Unknown bool }](t, c.admin("certs", "revoke", party, "--yes", "-o", "json")); !answer.Unknown {
			t.Errorf("%s is not reported as unknown", party)
		}
		if _, err := c.as(dir, "member", "list"); client.Reason(err) != "REVOKED" || c.first.member.State().RevokedAt(party).IsZero() {
			t.Errorf("%s after its revocation: %v", party, err)
		}
	}
}

func TestAMistypedNameIsReported(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	c.user("anna", "operator")
	c.user("ben", "viewer")
	for _, party := range []string{"user/ana", "user/ana", "user/Anna", "agent/anna", "member/m2"} {
		if _, err := c.as(c.adminDir(), "certs", "revoke", party, "--yes"); client.Reason(err) != "NOT_FOUND" {
			t.Errorf("%s: %v", party, err)
		}
	}
	c.admin("certs", "revoke", "user/anna", "--yes")
	c.admin("certs", "revoke", "user/carl", "--yes", "--force")
	type revocation struct{ Party string }
	got := decode[struct{ Revocations []revocation }](t, c.admin("certs", "revocations", "-o", "json")).Revocations
	if !slices.Equal(got, []revocation{{"agent/anna"}, {"member/m2"}, {"user/Anna"}, {"user/ana"}, {"user/anna"}, {"user/carl"}}) {
		t.Errorf("revocations: %v", got)
	}
	users := func() (text string) {
		type user struct {
			Name, Role string
			RevokeTime *string `json:"revoke_time"`
		}
		for _, u := range decode[struct{ Users []user }](t, c.admin("user", "list", "-o", "json")).Users {
			if text += " " + u.Role + "/" + u.Name; u.RevokeTime != nil {
				text += "(revoked)"
			}
		}
		return text
	}
	if got := users(); got != " admin/admin operator/anna(revoked) viewer/ben" {
		t.Errorf("users:%s", got)
	}
	c.user("anna", "operator")
	if got := users(); got != " admin/admin operator/anna viewer/ben" {
		t.Errorf("users after anna got a new certificate:%s", got)
	}
}
