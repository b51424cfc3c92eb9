package incident

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client/identity"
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

func TestAReturnFromAMaintenanceIsNotAFailover(t *testing.T) {
	effect := reasons.New(reasons.EffectServed, "services", "imap")
	i := &v1.Incident{Id: 1, Kind: Fault, StartTime: second(0), Nodes: []string{"a"}, Effect: effect,
		Periods: []*v1.IncidentPeriod{{StartTime: second(0), Effect: effect}}}
	member := identity.Identity{Cluster: "dev", Role: identity.Member, Name: "m1"}.String()
	events := []*v1.Event{
		{Time: second(1), Kind: fsm.EventNodeUndrain, Node: "b", Actor: member},
		{Time: second(1), Kind: fsm.EventAssignmentStart, Node: "b", Service: "imap"},
		{Time: second(2), Kind: fsm.EventAssignmentStart, Node: "c", Service: "imap"},
		{Time: second(3), Kind: fsm.EventServiceReady, Node: "b", Service: "imap"},
	}
	expectSteps(t, i, events, func(r *v1.Reason) string { return r.GetCode() + r.GetArgs()["nodes"] },
		reasons.IncidentClientsMoved, reasons.IncidentStandIn+"c")
}

func TestALongTimelineKeepsItsStandInsAndRepairs(t *testing.T) {
	i := &v1.Incident{Id: 1, Kind: Fault, StartTime: second(0), EndTime: second(300), Nodes: []string{"a"}}
	var events []*v1.Event
	for n := range mostSteps {
		events = append(events, &v1.Event{Time: second(int64(n)), Kind: fsm.EventNodeRetried, Node: "a", Actor: reasons.Number(n)})
	}
	events = append(events,
		&v1.Event{Time: second(100), Kind: fsm.EventAssignmentStandIn, Node: "b", Service: "imap", Reason: reasons.New(reasons.NodeDown, "node", "a")},
		&v1.Event{Time: second(200), Kind: fsm.EventServiceReady, Node: "a", Service: "imap"})
	want := slices.Repeat([]string{reasons.EventCode(fsm.EventNodeRetried)}, mostSteps-3)
	expectSteps(t, i, events, (*v1.Reason).GetCode, append(want, reasons.IncidentStandIn, reasons.IncidentReady, reasons.IncidentOver)...)
}
