package users

import (
	"testing"

	"roster/integration/rig/accounts"
	"roster/integration/rig/require"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

func TestAMoveOfTheVerifiersAccountFailsNoRound(t *testing.T) {
	require.Slow(t)
	require.Systemd(t)
	s := newFixture(t, smallDemand)
	if s == nil {
		return
	}
	s.addNodes("/", 3)
	s.turnOn()
	verify := []string{"verify", "--user", accounts.User(1), "--password-file", s.File("password", accounts.Password), "--allow-unverified"}
	s.CLI(verify...).OK(t)

	// Each node is drained once, so the account's group must move.
	run := s.Background("maintenance", "maintenance", "run", "--yes", "--bake", "1s", "--", "true")
	codes := make(map[int]int)
	for run.Running() {
		result := s.CLI(verify...)
		codes[result.Code]++
		if result.Code == 2 {
			t.Error(result)
		} else if result.Code != 0 {
			t.Log(result)
		}
	}
	if run.ExitCode() != 0 {
		t.Error(run.Output())
	}
	s.CLI(verify...).OK(t)
	t.Logf("rounds by exit code: %v", codes)
}

func TestAVerifierTestsEachOwnerAndEndsNoSession(t *testing.T) {
	require.Slow(t)
	require.Systemd(t)
	s := newFixture(t, smallDemand)
	if s == nil {
		return
	}
	s.addNodes("/", 3)
	s.turnOn()
	account, neighbour := usersOfOneGroup()
	session, err := login(s.nodes[0].address, neighbour, 2*bound)
	must(t, err)
	defer session.Close()
	must(t, session.Select())

	s.Background("verify", "verify", "--watch", "--name", "office", "--interval", "15s", "--allow-unverified",
		"--user", account, "--password-file", s.File("password", accounts.Password))
	s.await("a round has passed at each owner", func(st status) bool {
		if st.State != "ok" {
			t.Errorf("status is %+v:\n%s", st, s.CLI("status"))
		}
		return len(s.passedOwners()) == len(s.nodes)
	})
	if err := session.Do("NOOP"); err != nil {
		t.Errorf("the session of %s has ended: %v", neighbour, err)
	}
	if seen := s.watcher.sightings(); len(seen.twice) > 0 {
		t.Errorf("open on two hosts: %q", seen.twice)
	}
	t.Log(s.CLI("explain", "user", account), s.CLI("event", "list"))
}

// usersOfOneGroup returns two accounts whose names have the same group.
func usersOfOneGroup() (first, second string) {
	byGroup := map[int]string{}
	for number := 0; ; number++ {
		user := accounts.User(number)
		group := usergroup.Of(v1.Grouping_GROUPING_BY_NAME, user)
		if byGroup[group] != "" {
			return byGroup[group], user
		}
		byGroup[group] = user
	}
}

// passedOwners returns the nodes at which a round has passed while they had the account.
func (s *fixture) passedOwners() (nodes []string) {
	var list struct {
		Verifiers []struct {
			Paths []struct {
				Last        struct{ Node, Service string }
				OwnPassTime any `json:"own_pass_time"`
			}
		}
	}
	must(s.t, s.JSON(&list, "verify", "list"))
	for _, v := range list.Verifiers {
		for _, p := range v.Paths {
			if p.Last.Service == "imap" && p.OwnPassTime != nil {
				nodes = append(nodes, p.Last.Node)
			}
		}
	}
	return nodes
}
