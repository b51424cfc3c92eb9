package status

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// signals reports a signal for imap, and completes the report as a member does.
func (s *site) signals(id string, signal *v1.Signal) {
	state := s.Machine.State()
	report(s.Log, id, func(r *storev1.ReportNode) {
		if len(r.GetReports()) == 0 {
			r.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED}}
		}
		r.Reports[0].Signals, r.Reports[0].Detail = []*v1.Signal{signal}, signal.GetDetail()
		health.Complete(r.Reports[0], state.Node(id), func() health.Passes { return health.FindPasses(state.Nodes()) })
	})
}

func passing(check string) *v1.Signal {
	return &v1.Signal{Name: check, Value: health.True, Passed: true}
}

func onlyFailing(check string) *v1.Signal {
	return &v1.Signal{Name: check, Value: health.False, Detail: lostStore}
}

func TestANewNodeWhoseCheckFailsAlikeBelongsToTheLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", dovecotHosts)
		s.fail("mail-1", true, lostStore)
		s.fail("mail-2", true, lostStore)
		s.Move("mail-3", v1.Action_ACTION_START, "mailbox", "test", "imap")
		s.signals("mail-3", onlyFailing(health.Works))
		found := s.findings()
		if len(found) != 1 || found[0].GetCause().GetArgs()["nodes"] != "mail-1,mail-2,mail-3" || found[0].GetEffects()[0].GetCode() != reasons.EffectUnserved {
			t.Errorf("the findings are %v", found)
		}
	})
}

func TestStandInsWhoseChecksNeverPassedDoNotRestoreAFloor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, first := newSite(t, "stalwart", dovecotHosts), []string{"mail-1", "mail-2"}
		want := func(when string, check *v1.Signal, state v1.StatusState, ready uint32) {
			t.Helper()
			s.signals("mail-3", check)
			if got := s.status(); got.GetState() != state || got.GetServices()["imap"].GetReady() != ready {
				t.Errorf("%s: %v with %v", when, got.GetState(), got.GetServices()["imap"])
			}
		}
		s.signals("mail-1", passing(health.Works))
		s.Move("mail-3", v1.Action_ACTION_START, "mailbox", "test", "imap")
		want("while the other checks pass", onlyFailing(health.Works), v1.StatusState_STATUS_STATE_DEGRADED, 2)
		for _, id := range first {
			s.fail(id, true, lostStore)
		}
		want("while the others are sick", onlyFailing(health.Works), v1.StatusState_STATUS_STATE_FLOOR_BROKEN, 0)
		time.Sleep(10 * time.Minute)
		for _, id := range first {
			s.Move(id, v1.Action_ACTION_DRAIN, "mailbox", "test", "imap")
			s.signals(id, &v1.Signal{Name: health.Works, Passed: true})
		}
		want("after they lost their slots", onlyFailing(health.Works), v1.StatusState_STATUS_STATE_FLOOR_BROKEN, 0)
		want("after the check has passed", passing(health.Works), v1.StatusState_STATUS_STATE_OK, 1)
	})
}

// No agent reports the idle check for a service that runs. Here it stands for a signal of a later release.
func TestASignalWithoutASentenceDegradesAndIsNamedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", dovecotHosts)
		for i, id := range []string{"mail-1", "mail-2"} {
			s.signals(id, &v1.Signal{Name: health.IdleCheck, Value: health.False, Passed: true, Detail: fmt.Sprint(i, " MB are free")})
		}
		got := s.status()
		if got.GetState() != v1.StatusState_STATUS_STATE_DEGRADED || len(got.GetFindings()) != 1 {
			t.Fatalf("%v with %v", got.GetState(), got.GetFindings())
		}
		f := got.GetFindings()[0]
		if causeOf(f) != reasons.ServiceHasGrade || f.GetCause().GetArgs()["node"] != "mail-1,mail-2" || f.GetFix().GetArgs()["command"] != "roster node get mail-1" {
			t.Error(f)
		}
		if shown := slice.Map(got.GetNodes()[0].GetHealth(), summary); !slices.Equal(shown, []string{"imap impaired false [idle-check]"}) {
			t.Error(shown)
		}
	})
}

func TestACheckThatIsWrongOnAllNodesIsNamedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", fiveHosts)
		for i := range 4 {
			report(s.Log, fmt.Sprint("mail-", i+1), func(r *storev1.ReportNode) {
				r.Reports[0].Notices = []*v1.Notice{{Unknown: v1.Observed_OBSERVED_HEALTH, Code: reasons.CheckNeverPassed, Text: fmt.Sprint("no answer at mail-", i+1)}}
			})
		}
		if found := s.findings(); len(found) != 1 || found[0].GetCause().GetArgs()["nodes"] != "mail-1,mail-2,mail-3,mail-4" {
			t.Error(found)
		}
	})
}

func summary(h *v1.ServiceHealth) string {
	return fmt.Sprintf("%s %s %v %v", h.GetService(), enum.Word(h.GetGrade()), h.GetKnownToWork(), slice.Map(h.GetSignals(), (*v1.Signal).GetName))
}

func TestSparesHaveTheirHealthAndLeaveTheStateOK(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", dovecotHosts)
		s.signals("mail-3", passing(health.IdleCheck))
		s.signals("mail-4", &v1.Signal{Name: health.IdleCheck, Value: health.False, Detail: lostStore, Passed: true})
		s.signals("mail-5", onlyFailing(health.IdleCheck)) // it has never started
		s.Register("no-imap", "jmap")
		for id, store := range map[string]string{"cordoned": "main", "other-store": "other"} {
			claims := fixture.Claims("imap")
			claims.Services[0].Storage = store
			s.RegisterAs(id, fixture.Instance(id), claims)
		}
		s.Must(fsm.Command(&storev1.CordonNode{Id: "cordoned", Cordoned: true}))
		got := s.status()
		spares := slice.Map(got.GetSpares(), func(s *v1.Spare) string { return fmt.Sprint(s.GetNode(), slice.Map(s.GetServices(), summary)) })
		want := []string{"mail-3[imap good true []]", "mail-4[imap impaired false [idle-check]]", "mail-5[imap good false []]"}
		if !slices.Equal(spares, want) || got.GetState() != v1.StatusState_STATUS_STATE_OK {
			t.Errorf("%v with %q", got.GetState(), spares)
		}
	})
}

func TestAFindingSaysWhenASickNodeGetsItsStandIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", dovecotHosts)
		s.fail("mail-1", true, lostStore)
		for _, want := range []bool{true, false} {
			actions := s.findings()[0].GetActions()
			if due := slice.Find(actions, (*v1.Reason).GetCode, reasons.StandInDue); (due != nil) != want {
				t.Errorf("want %v: %v", want, actions)
			}
			time.Sleep(time.Minute)
		}
	})
}
