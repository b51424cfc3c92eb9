package members

import (
	"fmt"
	"slices"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

// gone waits until the process of a removed member has ended with the reason in its
// log.
func gone(t *testing.T, m *cluster.Member) {
	t.Helper()
	if !m.Ended() {
		t.Fatalf("%s, which was removed, runs on", m.Name)
	}
	if m.ExitCode() != 6 { // systemd does not restart the member after this code
		t.Errorf("%s ended with exit code %d", m.Name, m.ExitCode())
	}
	wantWords(t, m.Output(), "was removed from the cluster", "roster join")
}

func TestAMemberIsReplacedWhetherItLivesOrNot(t *testing.T) {
	require.Long(t)
	s := newFixture(t, 3)
	s.apply("first", "node-[1-2]", "node-[3-4]")
	o := dialAll(t, s.untilHealthy("all is well", "first", 3))
	w := s.writeTo("node-4")

	replace := func(old *cluster.Member, name string) {
		t.Helper()
		m := s.NewMember(name, nil)
		wantWords(t, s.Join(m, "--replace", old.Name).OK(t).Stdout, "It replaces member")
		s.Join(m, "--replace", old.Name).OK(t) // an operator may repeat the command after a fault
		if status := s.leads("joined"); !slices.ContainsFunc(status.Members, func(m cluster.StatusMember) bool { return m.Name == old.Name }) {
			t.Errorf("%s is gone before %s was started", old.Name, name)
		}
		m.Start()
		s.Members = append(s.others(old), m)
		s.Until(bound, name+" has replaced "+old.Name, func(status *cluster.Status) error {
			voting := 0
			for _, one := range status.Members {
				if one.Name == old.Name {
					return fmt.Errorf("%s is there", old.Name)
				}
				if one.Voter {
					voting++
				}
			}
			if voting != 3 || len(status.Members) != 3 {
				return fmt.Errorf("%d of %d vote", voting, len(status.Members))
			}
			return nil
		})
	}

	dead := s.others(s.Leader(bound))[0]
	dead.Kill()
	s.refusedReplacements(dead)
	w.recovers(t, "a dead member is replaced", func() { replace(dead, "member-4") })
	leader := s.Leader(bound)
	w.recovers(t, "the leader is replaced", func() { replace(leader, "member-5") })
	gone(t, leader)

	// The dead member starts again, but it no longer belongs to the cluster.
	dead.Start()
	gone(t, dead)
	s.kept(w)
	o.neverFailed("replacements")
	s.untilHealthy("all is well", "first", 3)
	s.sameAgents()
}

// refusedReplacements tries replacements that must be refused.
func (s *fixture) refusedReplacements(old *cluster.Member) {
	t := s.t
	t.Helper()
	result := s.Join(s.NewMember("member-8", nil), "--replace", "nobody")
	if result.Code != 1 {
		t.Errorf("%s", result)
	}
	wantWords(t, result.Stderr, `no member "nobody"`)
	result = s.Join(s.NewMember(old.Name, nil), "--replace", old.Name)
	if result.Code != 1 {
		t.Errorf("%s", result)
	}
	wantWords(t, result.Stderr, "has that name", "roster member remove")
}

func TestALeaderLeavesWhileWritesGoOn(t *testing.T) {
	require.Long(t)
	s := newFixture(t, 3)
	s.apply("first", "node-[1-2]", "node-[3-4]")
	o := dialAll(t, s.untilHealthy("all is well", "first", 3))
	w := s.writeTo("node-4")
	leader := s.Leader(bound)
	left := s.others(leader)
	w.recovers(t, "the leader leaves", func() {
		s.CLI("member", "leave", leader.Name, "--yes").OK(t)
		gone(t, leader)
	})
	leader.Start() // an operator may try this; the member says that it has left
	gone(t, leader)
	s.Members = left
	s.untilHealthy("two members are left", "first", 2)
	// If one of two members is dead, the other has no quorum and cannot remove it.
	follower := s.others(s.Leader(bound))[0]
	follower.Kill()
	result := s.CLI("member", "remove", follower.Name, "--yes", "--timeout", "5s")
	if result.Code == 0 {
		t.Errorf("a member was removed without a quorum: %s", result)
	}
	follower.Start()
	s.untilHealthy("both are there", "first", 2)
	s.kept(w)
	o.neverFailed("leave")
	s.sameAgents()
}
