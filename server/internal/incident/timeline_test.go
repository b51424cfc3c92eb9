package incident

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func second(n int64) *timestamppb.Timestamp { return timestamppb.New(time.Unix(n, 0)) }

// expectSteps compares the messages of a timeline. events has the oldest first.
func expectSteps(t *testing.T, i *v1.Incident, events []*v1.Event, name func(*v1.Reason) string, want ...string) {
	t.Helper()
	slices.Reverse(events)
	steps, _ := Timeline(i, events)
	if got := slice.Map(slice.Map(steps, (*v1.IncidentStep).GetMessage), name); !slices.Equal(got, want) {
		t.Errorf("the steps are %q, not %q", got, want)
	}
}

func TestOnlyNodesWithTheSameServicesShareAStep(t *testing.T) {
	var events []*v1.Event
	for _, ready := range [][2]string{{"a", "imap"}, {"c", "webdav"}, {"b", "imap"}, {"a", "jmap"}, {"b", "jmap"}} {
		events = append(events, &v1.Event{Time: second(5), Kind: fsm.EventServiceReady, Node: ready[0], Service: ready[1]})
	}
	expectSteps(t, &v1.Incident{Id: 1, Kind: Fault, StartTime: second(0), Nodes: []string{"a", "b", "c"}}, events, reasons.Key,
		"INCIDENT_READY again=true nodes=a,b services=imap,jmap", "INCIDENT_READY again=true nodes=c services=webdav")
}

func TestAStepDoesNotRepeatTheDetailsOfACause(t *testing.T) {
	cause := reasons.With(reasons.New(reasons.MaintenanceStopped, "actor", "ann", "done", "1", "total", "2"), reasons.Quote("a long story"))
	i := &v1.Incident{Id: 1, Kind: Fault, StartTime: second(0), Causes: []*v1.Reason{cause}}
	steps, _ := Timeline(i, []*v1.Event{{Time: second(0), Incident: i}})
	if shown := steps[0].GetMessage().GetDetails()[0]; shown.GetCode() != reasons.MaintenanceStopped || len(shown.GetDetails()) > 0 {
		t.Error(shown)
	}
}

func TestAResumedMaintenanceHasItsStepsInOrderAndNoFaultThatReturns(t *testing.T) {
	i := &v1.Incident{Id: 1, Kind: Planned, StartTime: second(0), Periods: []*v1.IncidentPeriod{
		{StartTime: second(0), EndTime: second(2), Effect: reasons.New(reasons.EffectNone, recovery, "1")},
		{StartTime: second(3), Effect: reasons.New(reasons.EffectNone)},
	}}
	kinds := []string{fsm.EventMaintenanceGranted, fsm.EventMaintenanceStopped, fsm.EventMaintenanceResumed, fsm.EventMaintenanceGranted}
	var events []*v1.Event
	for at, kind := range kinds {
		events = append(events, &v1.Event{Time: second(int64(at + 1)), Kind: kind, Node: "a"})
	}
	expectSteps(t, i, events, (*v1.Reason).GetCode, slice.Map(kinds, reasons.EventCode)...)
}
