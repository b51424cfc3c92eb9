package status

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/integration/rig/fixture"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/stop"
)

// status returns the status of the site now.
func (s *site) status() *v1.Status {
	s.in.State, s.in.Now = s.Machine.State(), time.Now()
	return new(Cache).Compute(s.in)
}

func (s *site) findings() []*v1.Finding { return s.status().GetFindings() }

// neverPasses reports a check that has only ever failed.
func (s *site) neverPasses(id string) {
	report(s.Log, id, func(r *storev1.ReportNode) {
		for _, one := range r.GetReports() {
			one.Detail = lostStore
			one.Notices = []*v1.Notice{{Unknown: v1.Observed_OBSERVED_HEALTH, Code: reasons.CheckNeverPassed, Text: strings.TrimPrefix(lostStore, "check: ") + "; fix: repair it"}}
		}
	})
}

func TestNoStopReliesOnACheckThatNeverPassed(t *testing.T) {
	for _, c := range []struct {
		name, stops, store string
		sick               bool
		against            string
	}{
		{"a node that works", "mail-1", "main", false, reasons.OthersUnproven},
		{"the new node itself", "mail-3", "main", false, ""},
		{"a sick node", "mail-1", "main", true, ""},
		{"a sick node of another store", "mail-1", "other", true, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, "stalwart", "{name: mail, pools: [{name: mailbox, services: [imap], count: 2}], services: [{name: imap, floor: 2}]}")
			claims := proto.CloneOf(s.Machine.State().Node("mail-3").GetClaims())
			for _, claim := range claims.GetServices() {
				claim.Storage = c.store
			}
			s.RegisterAs("mail-3", fixture.Instance("mail-3"), claims)
			s.Move("mail-3", v1.Action_ACTION_START, "mailbox", "test", "imap")
			if s.neverPasses("mail-3"); c.sick {
				s.fail("mail-1", true, lostStore)
			}
			s.status()
			answer, err := stop.Site{Cluster: s.in.cluster()}.Check(stop.Question{Nodes: []string{c.stops}, HostsStay: true})
			if err != nil || cmp.Or(answer.Against...).GetCode() != c.against {
				t.Errorf("%s: %v, %v", c.name, answer.Against, err)
			}
			allowed, err := stop.Site{Cluster: s.in.cluster()}.Check(stop.Question{Nodes: []string{c.stops}, HostsStay: true, AllowStop: true})
			if err != nil || c.against == reasons.OthersUnproven && (len(allowed.Against) > 0 || len(stop.Outages(allowed.Notes)) != 1) {
				t.Errorf("%s, with consent: %+v, %v", c.name, allowed, err)
			}
		})
	}
}

// next returns the moves that the leader would make now.
func (s *site) next() []*v1.Move {
	s.status()
	cluster := s.in.cluster()
	target, err := placement.Place(cluster.Placement(cluster.Topology))
	if err != nil {
		s.t.Fatal(err)
	}
	return rollout.Next(cluster.Rollout(cluster.Topology, target)).Moves
}

func TestASickNodeStaysWhileItsReplacementsNeverPassed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", floorOfTwo)
		s.fail("mail-1", true, lostStore)
		s.fail("mail-2", true, lostStore)
		for _, id := range []string{"mail-3", "mail-4"} {
			s.Move(id, v1.Action_ACTION_START, "mailbox", "test", "imap")
			s.signals(id, onlyFailing(health.Works))
		}
		time.Sleep(10 * time.Minute)
		drains := func() bool {
			return slices.ContainsFunc(s.next(), func(m *v1.Move) bool { return m.GetNode() == "mail-1" && m.GetAction() == v1.Action_ACTION_DRAIN })
		}
		if drains() {
			t.Error("it drains while no node works")
		}
		if s.Obey("mail-4"); !drains() {
			t.Error("it stays while two nodes work")
		}
	})
}

func TestTheEventOfARestoredFloorNamesACheckThatNeverPassed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", dovecotHosts)
		s.fail("mail-1", true, lostStore)
		s.fail("mail-2", true, lostStore)
		s.Move("mail-3", v1.Action_ACTION_START, "mailbox", "test", "imap")
		s.neverPasses("mail-3")
		events, _, err := s.Machine.State().Events(0, 1000)
		if e := slice.Find(events, (*v1.Event).GetKind, fsm.EventFloorRestored); err != nil || e.GetMessage().GetArgs()["unchecked"] != "mail-3" {
			t.Error(e, err)
		}
	})
}

func TestASickStandInIsNotNamedAsARepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", fiveHosts)
		s.lose("mail-1")
		advance(t, s.Log)
		s.fail("mail-5", true, lostStore)
		for _, f := range s.findings() {
			if codes := slice.Map(append(f.GetActions(), f.GetCause()), (*v1.Reason).GetCode); slices.Contains(codes, reasons.NodesStandIn) || len(f.GetEffects()) == 0 {
				t.Error(f)
			}
		}
		time.Sleep(2 * time.Minute)
		advance(t, s.Log)
		backoffs := slice.Filter(s.findings(), func(f *v1.Finding) bool { return f.GetCause().GetCode() == reasons.ServiceInBackoff })
		// imap is below its floor, so it stays there.
		if len(backoffs) != 1 || backoffs[0].GetCause().GetArgs()["service"] != "jmap,webdav" {
			t.Errorf("the notes about the backoff are %v", backoffs)
		}
	})
}

func TestAFreezeAndNotTheWaitForOtherChecksDelaysTheRepair(t *testing.T) {
	for scope, want := range map[string]string{
		"all": reasons.RepairHeld, "service:imap": reasons.RepairHeld, "pool:mailbox": reasons.RepairHeld, "pool:smtp": reasons.RepairWaits, "node:mail-3": reasons.RepairWaits,
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, "stalwart", fiveHosts)
			freezeScope(s.Log, "f-1a2b", scope, time.Hour)
			s.fail("mail-2", true, lostStore)
			first := s.findings()[0]
			if got := slice.Map(first.GetActions(), (*v1.Reason).GetCode); !slices.Equal(got, []string{want}) || first.GetFix().GetArgs()["command"] != "roster agent check" {
				t.Errorf("%s: the first finding is %v", scope, first)
			}
		})
	}
}

func TestAStoreThatAllNodesHaveLostStaysTheNextStepUnderAFreeze(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", fiveHosts)
		freezeScope(s.Log, "f-1a2b", "all", time.Hour)
		sick := []string{"mail-1", "mail-2", "mail-3", "mail-4"}
		for _, id := range sick {
			s.fail(id, true, lostStore)
		}
		s.safeMode(&v1.SafeMode{FailingNodes: sick, FailingNodeCount: 4})
		time.Sleep(2 * time.Minute)
		first := s.findings()[0]
		if slice.Find(first.GetActions(), (*v1.Reason).GetCode, reasons.RepairHeld) == nil || first.GetFix().GetArgs()["command"] != "roster agent check" {
			t.Errorf("the first finding is %v", first)
		}
	})
}

// Before schema 4, members store such a report as the agent sent it.
func TestAReadyRecordWhoseCheckNeverPassedRestoresNoFloorBesideSickNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", dovecotHosts)
		want := func(when string, state v1.StatusState, ready uint32) {
			t.Helper()
			if got := s.status(); got.GetState() != state || got.GetServices()["imap"].GetReady() != ready {
				t.Errorf("%s: %v with %v", when, got.GetState(), got.GetServices()["imap"])
			}
		}
		s.Move("mail-3", v1.Action_ACTION_START, "mailbox", "test", "imap")
		s.neverPasses("mail-3")
		want("while the other checks pass", v1.StatusState_STATUS_STATE_DEGRADED, 3)
		s.fail("mail-1", true, lostStore)
		s.fail("mail-2", true, lostStore)
		want("while the others are sick", v1.StatusState_STATUS_STATE_FLOOR_BROKEN, 0)
		time.Sleep(10 * time.Minute)
		for _, id := range []string{"mail-1", "mail-2"} {
			s.Move(id, v1.Action_ACTION_DRAIN, "mailbox", "test", "imap")
			s.Obey(id)
		}
		want("after they lost their slots", v1.StatusState_STATUS_STATE_FLOOR_BROKEN, 0)
		s.Obey("mail-3")
		want("after the check has passed", v1.StatusState_STATUS_STATE_OK, 1)
	})
}
