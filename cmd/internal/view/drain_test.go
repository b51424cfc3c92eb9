package view

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/maintenance"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestADrainThatWaitsOnlyForMailPromisesNoTime(t *testing.T) {
	a := &v1.Assignment{Service: "smtp-inbound", ChangeTime: timestamppb.Now(), DrainTimeout: durationpb.New(time.Minute)}
	claims := &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "smtp-inbound", Endpoints: []*v1.Endpoint{{Port: 25}}}}}
	for sessions, hasTime := range map[*uint32]bool{new(uint32(0)): false, new(uint32(2)): true, nil: true} {
		n := &v1.Node{Claims: claims, Reports: []*v1.ServiceReport{{Service: "smtp-inbound", Sessions: sessions, QueuedMessages: new(uint32(7))}}}
		if got := draining(n, a); strings.Contains(got, "UTC") != hasTime {
			t.Errorf("with %v: %s", n.GetReports(), got)
		}
	}
}

func TestAMaintenanceShowsWhatIsLeftOnDrainingNodes(t *testing.T) {
	m := &v1.Maintenance{Nodes: []*v1.MaintenanceNode{{Node: "a", Phase: maintenance.Draining}, {Node: "b", Phase: maintenance.Pending}}}
	got := Maintenance(Look{}, m, func(node string) string { return "left-on-" + node })
	if !strings.Contains(got, "left-on-a") || strings.Contains(got, "left-on-b") {
		t.Error(got)
	}
}

func TestFaultsBecomeWarningsButNotesDoNot(t *testing.T) {
	effects := []*v1.Reason{reasons.Quote("an-effect")}
	got := Faults(Look{}, &v1.Status{Findings: []*v1.Finding{
		{Cause: reasons.Quote("sick-node"), Effects: effects}, {Cause: reasons.Quote("a-note")}, {Cause: reasons.Quote("lost-member"), Effects: effects},
	}})
	if !strings.Contains(got, "sick-node") || !strings.Contains(got, "lost-member") || strings.Count(got, "an-effect") != 2 || strings.Contains(got, "a-note") {
		t.Error(got)
	}
}

func TestADrainInSafeModeNamesTheCommandThatEndsIt(t *testing.T) {
	for _, mode := range []*v1.SafeMode{nil, {}} {
		if got := drainDelayReason(&v1.Node{}, "imap", &v1.Status{SafeMode: mode}); strings.Contains(got, "roster safe-mode exit") != (mode != nil) {
			t.Errorf("with %v: %s", mode, got)
		}
	}
}

func TestADrainNamesItsObstacleAfterTheRolloutHasClosed(t *testing.T) {
	why := reasons.New(reasons.OthersUnproven, "service", "imap", "node", "a", "others", "b")
	if got := drainDelayReason(&v1.Node{Id: "a"}, "imap", &v1.Status{Sentences: []*v1.Reason{why}}); got != reasons.Text(why) {
		t.Error(got)
	}
}

func TestTheStopOfStalwartSaysWhatItWaitsFor(t *testing.T) {
	for driver, want := range map[string]int{"stalwart": 2, "systemd": 1} {
		n := &v1.Node{
			Claims:  &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Driver: driver}}},
			Reports: []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_DRAINING}},
		}
		if got := Left(n, nil); len(got) != want {
			t.Errorf("%s: %q", driver, got)
		}
	}
}
