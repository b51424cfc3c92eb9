package status

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/internal/explain"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestWithoutALeaderStatusGivesNoTimeForRostersNextStep(t *testing.T) {
	for _, c := range []struct {
		code, topology string
		happen         func(*site)
	}{
		{reasons.RepairWaits, fiveHosts, func(s *site) { s.fail("mail-2", true, lostStore) }},
		{reasons.StandInDue, dovecotHosts, func(s *site) { s.fail("mail-1", true, lostStore) }},
		{reasons.SlotAtStake, fiveHosts, func(s *site) { s.lose("mail-3") }},
		{reasons.SafeModeLimits, fiveHosts, func(s *site) {
			s.safeMode(&v1.SafeMode{SilentNodes: []string{"mail-2", "mail-4", "mail-5"}, SilentNodeCount: 3})
			s.lose("mail-2", "mail-4", "mail-5")
		}},
		{reasons.CanaryRuns, fiveHosts, func(s *site) {
			s.Apply(strings.Replace(fiveHosts, "count: 2", "count: 3", 1) + "policy: {rollout: {canary: 1, bake: 5m}}")
			s.Move("mail-5", v1.Action_ACTION_START, "mailbox", "test", "imap", "jmap", "webdav")
			s.Obey("mail-5")
			settleCanary(s.Log, &storev1.SettleCanary{HealthyTime: timestamppb.Now()})
		}},
	} {
		t.Run(c.code, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(t, "stalwart", c.topology)
				c.happen(s)
				if got := s.codesWithATime(); !slices.Contains(got, c.code) {
					t.Fatalf("with a leader, only %v have a time", got)
				}
				s.in.Leader, s.in.Stale = "", true
				if got := s.codesWithATime(); len(got) > 0 {
					t.Errorf("without a leader, %v have a time", got)
				}
			})
		})
	}
}

// codesWithATime returns the reasons that name a future time.
func (s *site) codesWithATime() (codes []string) {
	for _, r := range s.allReasons() {
		for _, part := range explain.WithDetails(r) {
			if part.GetArgs()["until"] != "" {
				codes = append(codes, part.GetCode())
			}
		}
	}
	return codes
}

func TestWithoutALeaderStatusDoesNotAdviseAFenceByHand(t *testing.T) {
	for name, happen := range map[string]func(*site){
		"a lost host": func(s *site) { s.lose("mail-2") },
		"a replaced host": func(s *site) {
			s.lose("mail-2")
			s.Must(fsm.Command(&storev1.ReplaceNode{Id: "mail-2"}))
		},
		"a move that waits for a report": func(s *site) {
			table := proto.CloneOf(s.Machine.State().UserTable("main"))
			table.Version, table.Moving = 2, table.Hosts[1].GetOwned()
			table.Hosts[1].Owned = nil
			s.Must(fsm.Command(&storev1.PutUserTable{Table: table, ExpectedVersion: 1}))
			time.Sleep(10 * time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSite(t, "dovecot", dovecotHosts)
				s.shareUsers()
				happen(s)
				hasCommand := func(r *v1.Reason) bool { return strings.Contains(reasons.Filled(r).GetText(), "roster node fenced") }
				if all := s.allReasons(); !slices.ContainsFunc(all, hasCommand) {
					t.Fatalf("with a leader, the command is missing: %s", reasons.Texts(all))
				}
				s.in.Leader, s.in.Stale = "", true
				if all := s.allReasons(); slices.ContainsFunc(all, hasCommand) {
					t.Errorf("without a leader, status has the command: %s", reasons.Texts(all))
				}
			})
		})
	}
}

// allReasons returns the sentences of the status, and the causes, actions and fixes of its problems and findings.
func (s *site) allReasons() []*v1.Reason {
	s.in.State, s.in.Now = s.Machine.State(), time.Now()
	status := new(Cache).Compute(s.in)
	if s.in.Stale {
		status = reasons.FilledForStale(status) // as the API does
	}
	all := status.GetSentences()
	for _, p := range status.GetProblems() {
		all = append(all, p.GetCause(), p.GetFix())
	}
	for _, f := range status.GetFindings() {
		all = append(all, f.GetCause(), f.GetFix())
		all = append(all, f.GetActions()...)
	}
	return present(all...)
}
