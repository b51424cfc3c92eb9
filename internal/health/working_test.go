package health_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

func TestAStartWhoseAttemptsFailIsInDoubtAtOnce(t *testing.T) {
	assigned := time.Unix(1_900_000_000, 0)
	for _, c := range []struct {
		state v1.ServiceState
		// usual is how long its starts take, or how long this one has made progress.
		after, usual time.Duration
		want         bool
	}{
		{v1.ServiceState_SERVICE_STATE_FAILING, time.Second, 0, true},
		{v1.ServiceState_SERVICE_STATE_STARTING, 9 * time.Second, 0, false},
		{v1.ServiceState_SERVICE_STATE_STARTING, 10 * time.Second, 0, true},
		{v1.ServiceState_SERVICE_STATE_STARTING, 29 * time.Second, time.Minute, false},
		{v1.ServiceState_SERVICE_STATE_STARTING, 30 * time.Second, time.Minute, true},
	} {
		now := assigned.Add(c.after)
		n := &v1.Node{
			Assignments: []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING, ChangeTime: timestamppb.New(assigned)}},
			// The report of the latest attempt is new.
			Reports: []*v1.ServiceReport{{Service: "imap", State: c.state, ChangeTime: timestamppb.New(now), StartDuration: durationpb.New(c.usual)}},
		}
		if got := health.StartIsInDoubt(n, "imap", now); got != c.want {
			t.Errorf("%v after %v: StartIsInDoubt returned %t", c.state, c.after, got)
		}
	}
}
