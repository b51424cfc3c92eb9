package session

import (
	"testing"
	"testing/synctest"
	"time"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
)

// elected returns the view of a new leader, in a cluster with two members. Node n was
// registered an hour ago.
func (d *testCluster) elected() *leader.Liveness {
	if d.Machine.State().Node("n") == nil {
		for _, id := range []string{"m1", "m2"} {
			d.Must(&storev1.Command{Command: &storev1.Command_PutMember{PutMember: &storev1.PutMember{
				Member: &v1.Member{Id: id, Name: id, Address: id + ":1", RaftAddress: id + ":2", MaxSchema: fsm.Schema},
			}}})
		}
		d.Register("n", "imap")
		time.Sleep(time.Hour)
		d.Register("other", "imap") // a later log entry
	}
	l := leader.NewLiveness(beat, time.Now())
	l.Inherit(d.Machine.State())
	return l
}

// nodeState returns the state that a leader would now give to node n.
func (d *testCluster) nodeState(l *leader.Liveness) v1.NodeState {
	n := d.Machine.State().Node("n")
	for _, c := range l.Transitions([]*v1.Node{n}, 10*time.Second, time.Now()) {
		return c.GetState()
	}
	return n.GetState()
}

func TestSilenceIsNotCountedAnewByEachLeader(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		died, started := time.Now().Add(time.Hour), time.Now()
		terms := 0
		for l := d.elected(); d.nodeState(l) != down; l = d.elected() {
			if terms++; terms > 5 {
				t.Fatalf("after %d terms of 3 s it is %v", terms, d.nodeState(l))
			}
			l.RecordPast("m1", started, []leader.Seen{{Node: "n", Instance: "i-n", Heard: died}})
			l.RecordPast("m2", started, nil)
			time.Sleep(3 * time.Second)
			if d.nodeState(l) == down {
				break
			}
		}
		if terms != 4 {
			t.Errorf("down in term %d, that is not after 10 s", terms)
		}
	})
}

func TestANewLeaderCallsNoNodeDownThatAnotherMemberMayHear(t *testing.T) {
	for name, tell := range map[string]func(*leader.Liveness, time.Time){
		"a member has not reported yet": func(*leader.Liveness, time.Time) {},
		"a member was started since": func(l *leader.Liveness, _ time.Time) {
			l.RecordPast("m2", time.Now().Add(-time.Second), nil)
		},
		"its session is a minute old": func(l *leader.Liveness, start time.Time) {
			l.RecordPast("m2", start, nil)
			l.Heard("m2", leader.Seen{Node: "n", Instance: "i-n", Heard: time.Now()})
		},
		"its session ended just now": func(l *leader.Liveness, start time.Time) {
			l.RecordPast("m2", start, []leader.Seen{{Node: "n", Instance: "i-n", Heard: time.Now()}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(d *testCluster) {
				start := time.Now()
				l := d.elected()
				l.RecordPast("m1", start, []leader.Seen{{Node: "n", Instance: "i-n", Heard: start.Add(time.Minute)}})
				tell(l, start)
				for range 8 {
					if got := d.nodeState(l); got == down {
						t.Fatal("it is down")
					}
					time.Sleep(time.Second)
				}
			})
		})
	}
}

func TestAMemberRemembersTheAgentsThatLeftIt(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a := d.agent("a", "imap")
		start, past := d.hub.pastSessions(time.Now())
		if len(past) != 0 {
			t.Errorf("past sessions: %v", past)
		}
		a.stream.cancel()
		synctest.Wait()
		time.Sleep(beat)
		since, past := d.hub.pastSessions(time.Now())
		if !since.Equal(start) || len(past) != 1 || past[0].Node != "a" {
			t.Errorf("listening since %s, not %s; past sessions: %v", since, start, past)
		}
		// The member was suspended, or had no leader. So agents may have been connected to
		// other members.
		time.Sleep(time.Minute)
		if since, _ := d.hub.pastSessions(time.Now()); !since.Equal(time.Now()) {
			t.Errorf("after a break it has listened since %s", since)
		}
		d.agent("a", "imap")
		if _, past := d.hub.pastSessions(time.Now()); len(past) != 0 {
			t.Errorf("it is back, and past sessions are %v", past)
		}
	})
}
