package status

import (
	"slices"
	"testing"
	"testing/synctest"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

var (
	sessionsStay   = reasons.New(reasons.SessionsStay, "service", "imap", "idle", "yes")
	sessionsMove   = reasons.New(reasons.SessionsRebalancing, "ended", "8", "surplus", "30")
	mail1Overloads = reasons.New(reasons.NodesOverloaded, "pool", "mailbox", "services", "imap", "nodes", "mail-1", "room", "mail-2",
		"fullest", "mail-1", "load", "41", "metric", "sessions", "percent", "410")
)

func (s *site) uneven(remedy *v1.Reason) {
	s.in.Uneven = []*v1.UnevenSessions{{
		Service: "imap", Store: "main", Above: []*v1.SessionShare{{Node: "mail-1", Sessions: 41, Share: 20}}, Remedy: remedy,
		Cause: reasons.New(reasons.SessionsUneven, "service", "imap", "node", "mail-1", "sessions", "41", "share", "20"),
	}}
}

// onlyFinding returns the one finding of a status that has a state.
func (s *site) onlyFinding(state v1.StatusState) *v1.Finding {
	s.t.Helper()
	status := s.status()
	if status.GetState() != state || len(status.GetFindings()) != 1 {
		s.t.Fatalf("the state is %v, with %v", status.GetState(), status.GetFindings())
	}
	if !status.GetSettled() || slices.ContainsFunc(status.GetProblems(), func(p *v1.Problem) bool { return p.GetWait() != nil }) {
		s.t.Errorf("a command with --wait would wait for %v", status.GetProblems())
	}
	return status.GetFindings()[0]
}

func TestUnevenSessionsAreANoteWithTheirRemedy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", fiveHosts)
		for _, remedy := range []*v1.Reason{sessionsStay, sessionsMove, reasons.With(reasons.New(reasons.SessionsWait), reasons.New(reasons.PolicyOff, "policy", "rebalance"))} {
			s.uneven(remedy)
			if f := s.onlyFinding(v1.StatusState_STATUS_STATE_OK); causeOf(f) != reasons.SessionsUneven || f.GetFix() != remedy || f.GetEffects() != nil {
				t.Error(f)
			}
		}
	})
}

func TestOverloadedNodesAndTheirUnevenSessionsAreOneFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := scaledSite(t, 5, "")
		s.in.Overloaded = []*v1.Reason{mail1Overloads}
		_, addTheKey := reasons.CutFix(sessionsStay)
		for _, c := range []struct {
			remedy, fix *v1.Reason
			action      string
		}{
			{nil, addTheKey, reasons.SessionsStay}, // the leader does not call them uneven yet
			{sessionsStay, addTheKey, reasons.SessionsStay},
			{sessionsMove, run("roster top"), reasons.SessionsRebalancing},
		} {
			if c.remedy != nil {
				s.uneven(c.remedy)
			}
			f := s.onlyFinding(v1.StatusState_STATUS_STATE_DEGRADED)
			if causeOf(f) != reasons.NodesOverloaded || f.GetEffects()[0].GetCode() != reasons.EffectMayBeSlow || reasons.Text(f.GetFix()) != reasons.Text(c.fix) ||
				!slices.Equal(slice.Map(f.GetActions(), (*v1.Reason).GetCode), []string{c.action}) {
				t.Error(f)
			}
		}
	})
}

func TestAPoolThatLacksNodesExplainsItsOverloadedNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := scaledSite(t, 5, "")
		s.in.Overloaded = []*v1.Reason{mail1Overloads}
		s.uneven(sessionsMove)
		f := s.limit(5, reasons.PoolAtMax, "max", "5")
		if causeOf(f) != reasons.PoolAtMax || !slices.Equal(slice.Map(f.GetActions(), (*v1.Reason).GetCode), []string{reasons.NodesOverloaded, reasons.SessionsRebalancing}) {
			t.Error(f)
		}
	})
}

func TestAPlanToEndSessionsIsInTheStatusOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := scaledSite(t, 5, "rebalance: approve")
		s.uneven(reasons.New(reasons.SessionsNeedPlan, "plan", "9c41"))
		s.in.Uneven[0].Plan = "9c41"
		if f := s.onlyFinding(v1.StatusState_STATUS_STATE_OK); f.GetFix().GetArgs()["plan"] != "9c41" {
			t.Error(f)
		}
		if plans := s.status().GetPlans(); len(plans) != 1 || plans[0].GetId() != "9c41" || plans[0].GetState() != v1.PlanState_PLAN_STATE_PENDING {
			t.Error(plans)
		}
	})
}
