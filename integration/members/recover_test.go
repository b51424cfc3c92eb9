package members

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
)

func TestALostQuorumIsRecoveredOnTheMemberThatIsLeft(t *testing.T) {
	require.Slow(t)
	s := newFixture(t, 3)
	s.apply("first", "node-[1-2]", "node-[3-4]")
	before := s.untilHealthy("all is well", "first", 3)
	epoch := s.epoch()
	o := dialAll(t, before)
	w := s.writeTo("node-4")

	w.reaches(t, 50)
	// The leader has every acknowledged write.
	survivor := s.Leader(bound)
	gone := s.others(survivor)
	kept := map[*cluster.Member]string{}
	for _, m := range gone {
		kept[m] = "" // copied after the kill, since a running member writes to it
		m.Kill()
	}
	for _, m := range gone {
		kept[m] = s.copyOf(m)
		if err := os.RemoveAll(m.Data); err != nil {
			t.Fatal(err)
		}
	}
	acked, sent := w.end()
	s.noQuorum(survivor)

	result := cluster.Run(t, "member", "recover", "--data", survivor.Data, "--yes")
	if result.Code != 1 {
		t.Errorf("a running member was recovered: %s", result)
	}
	wantWords(t, result.Stderr, "in use", fmt.Sprint(survivor.PID()))
	survivor.Stop()
	result = cluster.Run(t, "member", "recover", "--data", survivor.Data)
	if result.Code != 1 {
		t.Errorf("it was not asked: %s", result)
	}
	wantWords(t, result.Stdout, "last entry", "of term", "forgotten", gone[0].Name, gone[1].Name)
	wantWords(t, result.Stderr, "nothing was changed", "--yes")
	shown := manual.Read(t, "../..", "docs/troubleshoot/members.md").Examples()
	shown[0].Check(t, result.Stdout)
	result = cluster.Run(t, "member", "recover", "--data", survivor.Data, "--yes", "--allow-revoked-users").OK(t)
	shown[1].Check(t, result.Stdout)
	wantWords(t, result.Stdout, "last entry", "committed", "lost", "roster server --data", "move its data folder away", "roster join")
	result = cluster.Run(t, "member", "recover", "--data", survivor.Data, "--yes")
	if result.Code != 1 {
		t.Errorf("a member that needs nobody was recovered: %s", result)
	}
	wantWords(t, result.Stderr, "start it")

	s.Members = []*cluster.Member{survivor}
	survivor.Start()
	after := s.untilHealthy("the recovered cluster is well", "first", 1)
	if got, want := sets(after), sets(before); !maps.EqualFunc(got, want, slices.Equal) {
		t.Errorf("nodes serve %v, served %v", got, want)
	}
	if now := s.epoch(); now <= epoch {
		t.Errorf("epoch %d after %d", now, epoch)
	}
	if label := s.label("node-4"); label != fmt.Sprint(acked) && label != fmt.Sprint(sent) {
		t.Errorf("acknowledged %d, sent %d, the cluster has %q", acked, sent, label)
	}

	s.oldMembersRefused(gone, kept)
	s.grow("first", s.NewMember(gone[0].Name, gone[0]), s.NewMember(gone[1].Name, gone[1]))
	w = s.writeTo("node-4")
	w.recovers(t, "a recovered cluster loses its leader", func() { s.Leader(bound).Kill() })
	s.kept(w)
	o.neverFailed("recovery")
	s.sameAgents()
	s.nothingStopped()
}

// noQuorum waits until the last member reports that there is no quorum.
func (s *fixture) noQuorum(left *cluster.Member) {
	s.t.Helper()
	cluster.Until(s.t, bound, "status says that there is no quorum", func() error {
		result := cluster.Run(s.t, append([]string{"status", "--member", left.Address}, s.UserFlags()...)...)
		if result.Code != 4 {
			return fmt.Errorf("%s", result)
		}
		return nil
	})
	result := cluster.Run(s.t, append([]string{"status", "--member", left.Address}, s.UserFlags()...)...)
	wantWords(s.t, result.Stdout, "NO QUORUM")
	list := append([]string{"member", "list", "--member", left.Address}, s.UserFlags()...)
	if result = cluster.Run(s.t, list...); result.Code != 4 {
		s.t.Errorf("members were listed without a leader: %s", result)
	}
	wantWords(s.t, result.Stderr, "--stale")
	wantWords(s.t, cluster.Run(s.t, append(list, "--stale")...).OK(s.t).Stdout, left.Name)
}

// oldMembersRefused starts the lost members with copies of their old data folders. Both must
// stop with an instruction, and the recovered cluster must not change.
func (s *fixture) oldMembersRefused(gone []*cluster.Member, kept map[*cluster.Member]string) {
	t := s.t
	t.Helper()
	value := s.label("node-4")
	for _, m := range gone {
		if err := os.CopyFS(m.Data, os.DirFS(kept[m])); err != nil {
			t.Fatal(err)
		}
		// An operator may try to join the member again with the old folder.
		result := s.Join(m)
		if result.Code != 1 {
			t.Errorf("an old folder joined: %s", result)
		}
		wantWords(t, result.Stderr, "recovered or restored", "move "+m.Data+" away")
	}
	for _, m := range gone {
		m.Start() // start both, since together they are a majority of the old group
	}
	for _, m := range gone {
		if !m.Ended() {
			t.Fatalf("%s, which is of the old history, runs on", m.Name)
		}
		if m.ExitCode() != 1 {
			t.Errorf("%s ended with exit code %d", m.Name, m.ExitCode())
		}
		wantWords(t, m.Output(), "recovered or restored", "move "+m.Data+" away", "roster join")
	}
	if status := s.untilHealthy("the old members changed nothing", "first", 1); len(status.Members) != 1 {
		t.Errorf("members %+v", status.Members)
	}
	if now := s.label("node-4"); now != value {
		t.Errorf("the label was %s, is %s", value, now)
	}
}
