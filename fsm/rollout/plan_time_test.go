package rollout_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/rollout"
	v1 "roster/proto/roster/v1"
)

func TestADrainIsExpectedToLastAsLongAsItsSessions(t *testing.T) {
	for _, c := range []struct {
		service  string
		sessions *uint32
		idle     *durationpb.Duration
		want     time.Duration
	}{
		{"imap", new(uint32(0)), nil, 6 * time.Second},
		{"imap", new(uint32(9)), nil, 606 * time.Second},
		{"imap", nil, nil, 606 * time.Second},
		{"imap", new(uint32(9)), durationpb.New(30 * time.Second), 46 * time.Second},
		{"smtp-outbound", new(uint32(9)), nil, 16 * time.Second},
	} {
		n := &v1.Node{Reports: []*v1.ServiceReport{{Service: c.service, Sessions: c.sessions}}}
		drain := &v1.Assignment{Service: c.service, DrainDelay: durationpb.New(5 * time.Second), DrainTimeout: durationpb.New(10 * time.Minute), DrainIdle: c.idle}
		if got := rollout.ExpectedDrain(n, drain); got != c.want {
			t.Errorf("%v on %v: %v, want %v", drain, n, got, c.want)
		}
	}
}
