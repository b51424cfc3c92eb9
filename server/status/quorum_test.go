package status

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/slice"
	"roster/internal/subject"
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

// codesWithATime returns the reasons in sentences, problems and findings that name a future time.
func (s *site) codesWithATime() (codes []string) {
	s.in.State, s.in.Now = s.Machine.State(), time.Now()
	status := new(Cache).Compute(s.in)
	all := slices.Concat(status.GetSentences(), slice.Map(status.GetProblems(), (*v1.Problem).GetCause))
	for _, f := range status.GetFindings() {
		all = append(all, f.GetActions()...)
	}
	for _, r := range all {
		for _, part := range subject.WithDetails(r) {
			if part.GetArgs()["until"] != "" {
				codes = append(codes, part.GetCode())
			}
		}
	}
	return codes
}
