package status

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func causeOf(f *v1.Finding) string { return f.GetCause().GetCode() }

func TestALostNodeBesideFailingChecksIsNotANetworkFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", fiveHosts)
		s.lose("mail-4")
		s.fail("mail-1", true, lostStore)
		s.fail("mail-2", true, lostStore)
		s.safeMode(&v1.SafeMode{SilentNodes: []string{"mail-4"}, SilentNodeCount: 1, FailingNodes: []string{"mail-1", "mail-2"}, FailingNodeCount: 2})
		s.in.State, s.in.Now = s.Machine.State(), time.Now()
		found := new(Cache).Compute(s.in).GetFindings()
		if !slices.Equal(slice.Map(found, causeOf), []string{reasons.DaemonFails, reasons.NodeDown}) || found[1].GetFix().GetArgs()["on"] != "mail-4" {
			t.Errorf("the findings are %v", found)
		}
	})
}

func TestADrainThatWaitsForItsQueueIsOneFinding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "postfix", "{name: x, pools: [{name: mx, services: [smtp-inbound], all: true}]}")
		drain(s.Log, "mail-5", 2*time.Hour)
		s.Move("mail-5", v1.Action_ACTION_DRAIN, "mx", "test", "smtp-inbound")
		report(s.Log, "mail-5", func(r *storev1.ReportNode) {
			r.Reports = []*v1.ServiceReport{{Service: "smtp-inbound", State: v1.ServiceState_SERVICE_STATE_DRAINING, QueuedMessages: new(uint32(7))}}
		})
		time.Sleep(time.Hour)
		s.in.State, s.in.Now = s.Machine.State(), time.Now()
		if found := new(Cache).Compute(s.in).GetFindings(); !slices.Equal(slice.Map(found, causeOf), []string{reasons.NodeDraining}) {
			t.Errorf("the findings are %v", found)
		}
	})
}
