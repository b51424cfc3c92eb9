package status

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/fsm"
)

func TestSurvivalCountsTheMembersThatAnswer(t *testing.T) {
	log := serving(t)
	log.Apply(written + "survives: {members: 1}\n")
	for _, id := range []string{"m2", "m3"} {
		log.Must(&storev1.Command{Command: &storev1.Command_PutMember{PutMember: &storev1.PutMember{
			Member: &v1.Member{Id: id, Name: id, Address: "127.0.0.1:1" + id[1:], RaftAddress: "127.0.0.1:2" + id[1:], MaxSchema: fsm.Schema},
		}}})
	}
	for _, c := range []struct {
		silent time.Duration
		want   uint32
		unkept int
	}{{0, 1, 0}, {time.Minute, 0, 1}} {
		s := new(Cache).Compute(Input{
			State: log.Machine.State(), Now: time.Now(), Leader: "m1", AnsweredBy: "m1", Survival: &v1.Survival{},
			Voters: []string{"m1", "m2", "m3"}, Contacts: Heard("m1", map[string]time.Duration{"m2": c.silent, "m3": 0}),
		})
		if got := s.GetSurvival(); got.GetMembers() != c.want || len(got.GetUnkept()) != c.unkept {
			t.Errorf("m2 silent for %s: %v, want %d members and %d broken promises", c.silent, got, c.want, c.unkept)
		}
	}
}

func TestAMemberThatIsMissingIsNamedWithWhatItsLossMeans(t *testing.T) {
	log := serving(t)
	record := func(id, name string) {
		log.Must(&storev1.Command{Command: &storev1.Command_PutMember{PutMember: &storev1.PutMember{Member: &v1.Member{
			Id: id, Name: name, RaftAddress: "127.0.0.1:74" + id[1:] + "0", Address: "127.0.0.1:74" + id[1:] + "1", MaxSchema: fsm.Schema,
		}}}})
	}
	record("m2", "beta")
	record("m3", "gamma")
	silent := func(d time.Duration) Contact { return Contact{Silent: true, For: d} }
	two := []string{"m1", "m2"}
	three := []string{"m1", "m2", "m3"}
	for _, c := range []struct {
		name     string
		leader   string
		voters   []string
		contacts map[string]Contact
		want     v1.StatusState
		says     []string
		not      string
	}{
		{"all are heard", "m1", three, Heard("m1", map[string]time.Duration{"m2": time.Second, "m3": 0}), ok, nil, "MEMBER_SILENT"},
		{"nothing is known", "m1", three, nil, ok, nil, "MEMBER_SILENT"},
		{
			"one of three", "m1", three, Heard("m1", map[string]time.Duration{"m2": 12*time.Second + 7, "m3": 0}), degraded,
			[]string{"MEMBER_SILENT address=127.0.0.1:7421 duration=12s member=beta", "QUORUM_AT_RISK answering=2 voters=3"}, "gamma",
		},
		{
			"one that lacks entries", "m1", three, map[string]Contact{"m1": {}, "m2": {Behind: true}, "m3": {}}, degraded,
			[]string{"MEMBER_BEHIND member=beta", "QUORUM_AT_RISK answering=2 voters=3"}, "SILENT",
		},
		{
			"one that has no vote yet", "m1", two, map[string]Contact{"m1": {}, "m2": {}, "m3": silent(5 * time.Second)}, ok,
			[]string{"MEMBER_SILENT address=127.0.0.1:7431 duration=5s member=gamma without_vote=true"}, "QUORUM",
		},
		{
			"nobody leads", "", three, map[string]Contact{"m1": {}, "m2": silent(0), "m3": silent(0)}, noQuorum,
			[]string{"MEMBER_SILENT address=127.0.0.1:7421 member=beta", "MEMBER_SILENT address=127.0.0.1:7431 member=gamma", "MEMBERS_NEEDED voters=3"}, "QUORUM",
		},
		{
			"nobody leads, and all answer", "", three, map[string]Contact{"m1": {}, "m2": {}, "m3": {}}, noQuorum,
			[]string{"LEADER_MISSING member=alpha"}, "MEMBERS_NEEDED",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := new(Cache).Compute(Input{
				State: log.Machine.State(), Now: time.Now(), Leader: c.leader, AnsweredBy: "m1", Voters: c.voters, Contacts: c.contacts,
			})
			all := strings.Join(reasons.Keys(s.GetSentences()), "\n")
			if s.GetState() != c.want {
				t.Errorf("%v, want %v\n%s", s.GetState(), c.want, all)
			}
			for _, want := range c.says {
				if !strings.Contains(all, want) {
					t.Errorf("%q is missing in\n%s", want, all)
				}
			}
			if c.not != "" && strings.Contains(all, c.not) {
				t.Errorf("%q is reported in\n%s", c.not, all)
			}
		})
	}
}

func TestAMemberThatRunsIsNotToBeStarted(t *testing.T) {
	log := serving(t)
	for _, runs := range []bool{false, true} {
		s := new(Cache).Compute(Input{
			State: log.Machine.State(), Now: time.Now(), Leader: "m2", AnsweredBy: "m2", Contacts: map[string]Contact{"m1": {Silent: true}},
			Runs: func(string) bool { return runs },
		})
		if all := strings.Join(reasons.Keys(s.GetSentences()), "\n"); strings.Contains(all, "runs=true") != runs || !strings.Contains(all, "MEMBER_SILENT") {
			t.Errorf("%v:\n%s", runs, all)
		}
	}
}

func TestALeaderThatNobodyReachesIsNamedWithTheReasonWhyItLeads(t *testing.T) {
	log := serving(t)
	log.Must(&storev1.Command{Command: &storev1.Command_PutMember{PutMember: &storev1.PutMember{
		Member: &v1.Member{Id: "m2", Name: "beta", Address: "127.0.0.1:7421", RaftAddress: "127.0.0.1:7420", MaxSchema: fsm.Schema},
	}}})
	for lasting, stays := range map[time.Duration]bool{keepsLeading - time.Second: false, keepsLeading: true} {
		s := new(Cache).Compute(Input{
			State: log.Machine.State(), Now: time.Now(), Leader: "m1", AnsweredBy: "m2", Voters: []string{"m1", "m2"},
			UnreachedBy: func(member string) []*v1.UnreachedBy {
				if member != "m1" {
					return nil
				}
				return []*v1.UnreachedBy{{Member: "m2", Duration: durationpb.New(lasting)}}
			},
		})
		all := strings.Join(reasons.Keys(s.GetSentences()), "\n")
		if s.GetState() != degraded || !strings.Contains(all, "MEMBER_UNREACHED address=127.0.0.1:1 by=beta") || strings.Contains(all, "LEADER_UNREACHED member=alpha") != stays {
			t.Errorf("%s: %v\n%s", lasting, s.GetState(), all)
		}
	}
}

func TestAMemberWhoseStateDiffersIsNamed(t *testing.T) {
	log := serving(t)
	log.Must(&storev1.Command{Command: &storev1.Command_CompareStates{CompareStates: &storev1.CompareStates{Diverged: []string{"m1"}}}})
	s := new(Cache).Compute(Input{State: log.Machine.State(), Now: time.Now(), Leader: "m1", AnsweredBy: "m1", Contacts: map[string]Contact{"m1": {}}})
	if all := strings.Join(reasons.Keys(s.GetSentences()), "\n"); s.GetState() != degraded || !strings.Contains(all, "EVENT_MEMBER_DIVERGED name=alpha") {
		t.Errorf("%v:\n%s", s.GetState(), all)
	}
}

func TestConflictsAreNamed(t *testing.T) {
	log := serving(t)
	epoch := log.Machine.State().Cluster().GetEpoch()
	for want, conflict := range map[string]*peerv1.Conflict{
		"MEMBER_TWICE ":           {Member: "m1", Address: "192.0.2.7"},
		"MEMBER_LOST_ENTRIES ":    {Member: "m1", LostEntries: 7},
		"MEMBER_RESTORED_BESIDE ": {Member: "m1", Address: "192.0.2.7", Epoch: epoch + 1},
	} {
		s := new(Cache).Compute(Input{State: log.Machine.State(), Now: time.Now(), Leader: "m1", AnsweredBy: "m1", Conflicts: []*peerv1.Conflict{conflict}})
		all := strings.Join(reasons.Keys(s.GetSentences()), "\n")
		if s.GetState() != degraded || !strings.Contains(all, want) || !strings.Contains(all, conflict.GetAddress()) || !strings.Contains(all, "member=alpha") {
			t.Errorf("%v:\n%s", s.GetState(), all)
		}
	}
}
