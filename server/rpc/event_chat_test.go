package rpc

import (
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// An older command line prints the sentence as it gets it.
func TestAWatchedIncidentHasNoOutputInItsSentence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, now := fixture.New(t), timestamppb.Now()
		cause := reasons.With(reasons.New(reasons.CheckFails), reasons.Quote("sh: exit status 1: hunter2"))
		log.Must(fsm.Command(&storev1.NoteIncident{Begins: true, Incident: &v1.Incident{
			Id: 1, StartTime: now, Causes: []*v1.Reason{cause}, Periods: []*v1.IncidentPeriod{{StartTime: now}},
		}}))
		_ = watching(t, func(s grpc.ServerStreamingServer[v1.WatchEventsResponse]) error {
			return (&Events{Machine: log.Machine}).WatchEvents(&v1.WatchEventsRequest{Kind: "incident."}, s)
		}, func(next func() []*v1.WatchEventsResponse) {
			e := reasons.Filled(next()[0].GetEvents()[0])
			if strings.Contains(e.GetReason().GetText(), "hunter2") || !strings.Contains(e.GetIncident().GetCauses()[0].GetText(), "hunter2") {
				t.Errorf("the event is %v", e)
			}
		})
	})
}
