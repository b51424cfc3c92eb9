package raftnode

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestNoMemberIsRecoveredOrRestoredWhileTheOthersWork(t *testing.T) {
	ca := newAuthority(t)
	for name, adjust := range map[string]func(*Config){
		"plain":             nil,
		"with certificates": ca.secureMember,
	} {
		t.Run(name, func(t *testing.T) {
			c := newClusterOf(t, 3, adjust)
			for _, m := range c.members {
				c.onLeader(func(ctx context.Context, l *testMember) error {
					_, err := l.node.Propose(ctx, []*storev1.Envelope{putMember(m.identity)})
					return err
				})
			}
			for _, m := range c.members {
				c.catchUp(m) // a member that lags may not know of its own vote, or of another member
			}
			stopped := c.follower()
			saved := c.leader().save()
			must(t, stopped.halt())
			_, err := OpenRecovery(stopped.dir)
			wantError(t, err, ErrMajorityAlive, c.live()[0].identity.RaftAddress, c.live()[1].identity.RaftAddress, "roster server --data "+stopped.dir)
			dir := filepath.Join(t.TempDir(), "m")
			_, err = Restore(dir, saved, optionsLike(stopped.identity))
			wantError(t, err, ErrMajorityAlive, "roster join")
			if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("something was made: %v", err)
			}
		})
	}
}

// recoverWithoutCheck recovers a member without asking whether the others still work, as
// if its host could not reach them.
func (m *testMember) recoverWithoutCheck() {
	m.t.Helper()
	r, err := openRecovery(m.dir, func(*v1.Cluster, []*v1.Member, int, string) error { return nil })
	must(m.t, err)
	m.identity, err = r.Recover(time.Now(), RecoverOptions{})
	must(m.t, errors.Join(err, r.Close()))
}

func TestAMajorityServesOnBesideARecoveredMember(t *testing.T) {
	c := newClusterOf(t, 3, nil)
	c.register("node-1")
	recovered := c.follower()
	must(t, recovered.halt())
	recovered.recoverWithoutCheck()
	recovered.start()
	wantError(t, recovered.end(), ErrMajorityAlive, recovered.dir, "roster join")
	c.register("node-2")

	// The member starts again and again, and the others restart meanwhile.
	for _, m := range c.live() {
		must(t, m.halt())
		recovered.start()
		m.start()
		c.register("after-" + m.identity.Name)
		wantError(t, recovered.end(), ErrMajorityAlive)
	}
}

func TestAMajorityThatRestartsServesOnBesideARecoveredMemberThatItNeverMet(t *testing.T) {
	c := newClusterOf(t, 3, nil)
	c.register("node-1")
	recovered := c.follower()
	must(t, recovered.halt())
	recovered.recoverWithoutCheck()
	begun, others := recovered.identity.Epoch, c.live()
	for _, m := range others {
		must(t, m.halt())
		// The probe files say that the group had a leader for another minute, and again later:
		// it has already restarted once.
		probe, minute := newDiskWatch(m.dir, 0), uint64(time.Minute.Milliseconds())
		probe.periods = func() []period { return []period{{begun - 1, begun + minute}, {begun + 2*minute, begun + 3*minute}} }
		must(t, probe.writeProbe(time.Now()))
	}
	recovered.start()
	for _, m := range others {
		m.start()
	}
	c.register("node-2")
	wantError(t, recovered.end(), ErrMajorityAlive)
}

// An operator may choose the recovered member's history, and stop the others first.
func TestOneOldMemberDoesNotEndTheHistoryThatWasChosen(t *testing.T) {
	c := newClusterOf(t, 3, nil)
	c.register("node-1")
	chosen := c.follower()
	must(t, chosen.halt())
	chosen.recoverWithoutCheck()
	chosen.start()
	wantError(t, chosen.end(), ErrMajorityAlive)
	var old *testMember
	eventually(t, "one of the others has noted that it refuses that history", func() bool {
		for _, m := range c.live() {
			if kept, err := Load(m.dir); err == nil && kept.Refused != 0 {
				old = m
			}
		}
		return old != nil
	})
	for _, m := range c.live() {
		must(t, m.halt())
	}
	chosen.start()
	singleVoter := &testCluster{t: t, members: []*testMember{chosen}}
	singleVoter.register("node-2")
	old.start() // as after a reboot of its host
	eventually(t, "they met", func() bool { return len(chosen.node.Conflicts()) > 0 || len(chosen.ended) > 0 })
	if len(chosen.ended) > 0 {
		t.Fatal("the member that was chosen has ended")
	}
	singleVoter.register("node-3")
}
