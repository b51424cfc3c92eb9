package link

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	v1 "roster/proto/roster/v1"
)

// of returns a set with an epoch and a generation. It supersedes the second version, unless that is 0 0.
func of(epoch, generation, overEpoch, overGeneration uint64) *v1.AssignmentSet {
	s := &v1.AssignmentSet{Epoch: epoch, Generation: generation, Empty: true}
	if overEpoch != 0 {
		s.Supersedes = &v1.SetVersion{Epoch: overEpoch, Generation: overGeneration}
	}
	return s
}

func TestOnlyASetThatReallySupersedesIsTakenThoughItIsOlder(t *testing.T) {
	for _, c := range []struct {
		name      string
		held, set *v1.AssignmentSet
		taken     bool
	}{
		{"newer", of(1, 7, 0, 0), of(1, 8, 0, 0), true},
		{"the same", of(1, 7, 0, 0), of(1, 7, 0, 0), false},
		{"older", of(1, 7, 0, 0), of(1, 6, 0, 0), false},
		{"newer epoch", of(1, 7, 0, 0), of(2, 1, 0, 0), true},
		{"older epoch", of(2, 1, 0, 0), of(1, 7, 0, 0), false},
		{"older, supersedes exactly the held one", of(2, 7, 0, 0), of(1, 8, 2, 7), true},
		{"older, supersedes less than the held one", of(2, 8, 0, 0), of(1, 8, 2, 7), false},
		{"older, supersedes more than the held one", of(2, 6, 0, 0), of(1, 8, 2, 7), true},
		{"newer, and supersedes less than the held one", of(2, 8, 0, 0), of(2, 9, 2, 7), true},
		{"next in the same line", of(1, 8, 2, 7), of(1, 9, 2, 7), true},
		{"before in the same line", of(1, 9, 2, 7), of(1, 8, 2, 7), false},
		{"the superseded one again", of(1, 8, 2, 7), of(2, 7, 0, 0), false},
		{"another superseded one", of(1, 8, 2, 7), of(2, 3, 0, 0), false},
		{"newer than what was superseded", of(1, 8, 2, 7), of(2, 8, 0, 0), true},
		{"a new epoch after all of it", of(1, 8, 2, 7), of(3, 1, 0, 0), true},
		{"superseded once more", of(1, 8, 2, 7), of(1, 9, 2, 9), true},
		{"and back", of(1, 9, 2, 9), of(1, 10, 2, 7), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := replaces(c.set, c.held); got != c.taken {
				t.Fatalf("%s over %s: %t", describeSet(c.set), describeSet(c.held), got)
			}
		})
	}
}

func describeSet(s *v1.AssignmentSet) string {
	return fmt.Sprintf("%d/%d (supersedes %d/%d)", s.GetEpoch(), s.GetGeneration(), s.GetSupersedes().GetEpoch(), s.GetSupersedes().GetGeneration())
}

func TestTheInboxKeepsASupersedingSet(t *testing.T) {
	b := make(inbox, 1)
	b.put(of(2, 7, 0, 0))
	b.put(of(1, 8, 2, 7))
	b.put(of(2, 5, 0, 0))
	if got := <-b; got.GetGeneration() != 8 {
		t.Fatalf("it kept %s", describeSet(got))
	}
}

func TestTheInboxKeepsTheNewestSet(t *testing.T) {
	b := make(inbox, 1)
	b.put(of(1, 3, 0, 0))
	b.put(of(1, 5, 0, 0))
	b.put(of(1, 4, 0, 0))
	if got := (<-b).GetGeneration(); got != 5 {
		t.Fatalf("generation %d", got)
	}
	if len(b) != 0 {
		t.Fatal("it keeps more than one")
	}
}

// The clock of the host may be set back while the agent does not run.
func TestAFreezeNeverExceedsItsRemainingDuration(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	held := withExpireTimes(&v1.AssignmentSet{Freezes: []*v1.FrozenServices{{RemainingDuration: durationpb.New(time.Hour)}}}, now)
	for later, want := range map[time.Duration]time.Duration{0: time.Hour, 40 * time.Minute: 20 * time.Minute, -10 * time.Hour: time.Hour, 2 * time.Hour: -time.Hour} {
		read := now.Add(later)
		if got := limitsOf(held, read).freezes[0].until.Sub(read); got != want {
			t.Errorf("read %s later it lasts %s, want %s", later, got, want)
		}
	}
}

func TestAGoalIsCurrentUntilANewerSetChangesIt(t *testing.T) {
	imap := []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING}}
	h := newHeldSet([]*v1.ServiceClaim{{Name: "imap", Daemon: "mail"}}, false)
	h.replace(&v1.AssignmentSet{Generation: 7, Assignments: imap}, changeLimits{})
	goal, current := h.GoalOf("mail")
	if !h.IsCurrent("mail", goal) {
		t.Fatal("it does not stand")
	}
	h.replace(&v1.AssignmentSet{Generation: 8, Assignments: imap}, changeLimits{})
	if !h.IsCurrent("mail", goal) {
		t.Fatal("a newer set asks for the same, and it does not stand any more")
	}
	h.replace(of(0, 9, 0, 0), changeLimits{})
	if h.IsCurrent("mail", goal) {
		t.Fatal("it stands against a newer set")
	}
	if current.Err() == nil {
		t.Fatal("the change was not told")
	}
}
