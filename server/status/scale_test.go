package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"roster/fsm"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// scaledSite returns a site whose only pool has some of its five nodes, and may grow to all.
func scaledSite(t *testing.T, least int, policy string) *site {
	return newSite(t, "stalwart", fmt.Sprintf("name: t\npolicy: {%s}\n"+
		"pools: [{name: mailbox, services: [imap], scale: {metric: sessions, target: 10, min: %d, max: 5}}]", policy, least))
}

// putLimit gives the pool a size and a limit.
func (s *site) putLimit(size uint32, code string, args ...string) {
	limit := reasons.New(code, append(args, "pool", "mailbox", "needed", "5", "load", "50", "metric", "sessions")...)
	s.Must(fsm.Command(&storev1.ResizePools{Basis: s.Machine.State().PlanningIndex(), Sizes: []*v1.PoolSize{{Pool: "mailbox", Size: size, Needed: 5, Limit: limit}}}))
}

// limit is like putLimit, and returns the only fault of the status.
func (s *site) limit(size uint32, code string, args ...string) *v1.Finding {
	s.t.Helper()
	s.putLimit(size, code, args...)
	faults := slice.Filter(s.findings(), func(f *v1.Finding) bool { return len(f.GetEffects()) > 0 })
	if len(faults) != 1 || faults[0].GetEffects()[0].GetCode() != reasons.EffectMayBeSlow {
		s.t.Fatalf("want one fault that slows clients: %v", faults)
	}
	return faults[0]
}

func (s *site) drain(id string) *site {
	s.Must(fsm.Command(&storev1.DrainNode{Id: id, Drained: true}))
	advance(s.t, s.Log)
	settleOrder(s.Log)
	return s
}

func TestTheNextStepOfAnOverloadIsItsPlan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, code := range []string{reasons.PoolOverloaded, reasons.PoolAtMax, reasons.PoolLacksNodes} {
			if f := scaledSite(t, 2, "rebalance: approve").limit(5, code); f.GetFix().GetCode() != reasons.FixDecidePlan {
				t.Error(f)
			}
		}
	})
}

func TestAShortageAndItsOverloadAreOneFinding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if f := scaledSite(t, 5, "").drain("mail-5").limit(5, reasons.PoolOverloaded, "ready", "4"); f.GetCause().GetCode() != reasons.PoolShort {
			t.Error(f)
		}
	})
}

func TestAPoolThatDrainsMadeShortNamesThemAndTheirEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := scaledSite(t, 5, "").drain("mail-4").drain("mail-5").limit(5, reasons.PoolOverloaded, "ready", "3")
		if f.GetCause().GetDetails()[0].GetArgs()["nodes"] != "mail-4,mail-5" || reasons.Key(f.GetFix()) != reasons.FixUndrainNode+" node=mail-4" {
			t.Error(f)
		}
	})
}

func TestNodesThatAreDownAndHaveNoReplacementAreNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := scaledSite(t, 5, "")
		s.lose("mail-1", "mail-2")
		s.putLimit(5, reasons.PoolLacksNodes, "missing", "1", "services", "imap")
		found := s.findings()
		if !slices.Contains(reasons.Keys(found[0].GetActions()), reasons.NoReplacement+" nodes=mail-1,mail-2") || found[1].GetCause().GetArgs()["lost"] != "mail-1,mail-2" {
			t.Error(found)
		}
		plan, err := s.in.cluster().Plan(nil)
		if err != nil || !slices.Contains(reasons.Keys(plan.GetNotices()), reasons.NodeDown+" nodes=mail-1,mail-2") {
			t.Error(plan, err)
		}
	})
}

func TestAPoolThatCannotGrowNamesTheDrainedNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := scaledSite(t, 4, "").drain("mail-5").limit(4, reasons.PoolLacksNodes, "missing", "1", "services", "imap")
		if f.GetCause().GetArgs()["drained"] != "mail-5" || !strings.Contains(reasons.Text(f.GetFix()), "mail-5") {
			t.Error(f)
		}
	})
}

func TestAPoolThatLacksNodesIsNeitherOKNorPlannedWork(t *testing.T) {
	log := serving(t)
	log.Apply("name: t\npools: [{name: mailbox, services: [imap], scale: {metric: sessions, target: 10, min: 2, max: 4}}]")
	log.Register("n-3", "imap")
	log.Must(fsm.Command(&storev1.DrainNode{Id: "n-3", Drained: true}))
	capped := reasons.New(reasons.FigureCapped, "node", "n-1", "reported", "900", "pool", "mailbox", "load", "40", "metric", "sessions")
	compute := func() *v1.Status {
		return new(Cache).Compute(Input{
			State: log.Machine.State(), Now: time.Now(), Leader: "m1", AnsweredBy: "m1", Voters: []string{"m1"}, Contacts: map[string]Contact{"m1": {}}, Capped: []*v1.Reason{capped},
		})
	}
	if s := compute(); s.GetState() != v1.StatusState_STATUS_STATE_OK || !s.GetPlannedWork() || !slices.Contains(s.GetSentences(), capped) {
		t.Fatalf("without a limit: %v", s)
	}
	limit := reasons.New(reasons.PoolWaits, "pool", "mailbox", "needed", "4", "load", "40", "metric", "sessions")
	log.Must(fsm.Command(&storev1.ResizePools{Basis: log.Machine.State().PlanningIndex(), Sizes: []*v1.PoolSize{{Pool: "mailbox", Size: 2, Needed: 4, Limit: limit}}}))
	if s := compute(); s.GetState() != v1.StatusState_STATUS_STATE_DEGRADED || s.GetPlannedWork() {
		t.Errorf("with a limit: %v", s)
	}
}

func TestALossThatOverloadsAPoolIsTheFirstFinding(t *testing.T) {
	for code, want := range map[string][]string{
		reasons.PoolOverloaded: {reasons.NodeDown},
		reasons.PoolLacksNodes: {reasons.NodeDown, reasons.PoolLacksNodes}, // it would lack nodes without the loss too
	} {
		synctest.Test(t, func(t *testing.T) {
			s := scaledSite(t, 5, "")
			s.lose("mail-1", "mail-2")
			s.putLimit(5, code, "ready", "3", "missing", "1", "services", "imap")
			found := s.findings()
			if !slices.Equal(slice.Map(found, causeOf), want) || reasons.Key(found[0].GetEffects()[0]) != reasons.EffectMayBeSlow+" services=imap" {
				t.Errorf("%s: the findings are %v", code, found)
			}
		})
	}
}
