package safemode

import (
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// failing returns five nodes in one zone. The checks of the first ones fail.
func failing(count int) []*v1.Node {
	nodes := nodesIn("a1", "a1", "a1", "a1", "a1")
	for i, n := range nodes {
		n.Assignments = []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING, ChangeTime: timestamppb.New(noon)}}
		n.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, CheckFailed: i < count}}
	}
	return nodes
}

func during(mode *v1.SafeMode, v View) View {
	v.SafeMode = mode
	return v
}

func TestASafeModeOfChecksEndsWithThemAlsoBesideADeadHost(t *testing.T) {
	mode := Decide(withSilent(failing(4))).GetSafeMode()
	mode = Decide(during(mode, withSilent(failing(4), "node-5"))).GetSafeMode()
	if !mode.GetCausedByChecks() {
		t.Fatalf("with one silent host: %v", mode)
	}
	mustEnd(t, during(mode, withSilent(failing(1), "node-5")), "")
	mustEnd(t, during(mode, withSilent(failing(0), "node-5")), reasons.ChecksPassAgain)
}

func TestManySilentHostsStayTheCauseWhileSomeReturn(t *testing.T) {
	mode := Decide(withSilent(failing(4))).GetSafeMode()
	for _, silent := range [][]string{{"node-3", "node-4", "node-5"}, {"node-5"}} {
		if mode = Decide(during(mode, withSilent(failing(2), silent...))).GetSafeMode(); mode == nil || mode.GetCausedByChecks() {
			t.Fatalf("while %v are silent: %v", silent, mode)
		}
	}
	mustEnd(t, during(mode, withSilent(failing(0), "node-5")), "")
}
