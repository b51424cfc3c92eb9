package fsm

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func lostHost(node string, begins, over bool) *storev1.NoteIncident {
	start := &timestamppb.Timestamp{Seconds: 1000}
	i := &v1.Incident{
		Id: 1, StartTime: start, Keys: []string{"node " + node},
		Causes:  []*v1.Reason{reasons.New(reasons.NodeDown, "nodes", node)},
		Periods: []*v1.IncidentPeriod{{StartTime: start}},
	}
	if over {
		i.EndTime = &timestamppb.Timestamp{Seconds: 1060}
	}
	return &storev1.NoteIncident{Incident: i, Begins: begins}
}

func TestEachIncidentHasABeginningAndAnEnd(t *testing.T) {
	for _, c := range []struct {
		begins, over bool
		want         []string
	}{
		{true, false, []string{eventIncidentBegan}},
		{false, false, []string{eventIncidentChanged}},
		{false, true, []string{eventIncidentEnded}},
		{true, true, []string{eventIncidentBegan, eventIncidentEnded}},
	} {
		b := initialised(t)
		b.mustDo(lostHost("node-1", c.begins, c.over))
		events, _, _ := b.m.State().Events(b.index-1, 0)
		if got := slice.Map(events, (*v1.Event).GetKind); !slices.Equal(got, c.want) || events[0].GetIncident().GetId() != 1 {
			t.Errorf("%+v gives %v", c, events)
		}
	}
}
