package leader

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	v1 "roster/proto/roster/v1"
)

// Timings override the topology's policy where they are not 0. roster dev uses short
// ones, so that you can watch a failure from beginning to end.
type Timings struct {
	DownAfter    time.Duration
	ReplaceAfter time.Duration
	ReturnAfter  time.Duration
}

// topology returns the topology in force with the loop's own timings, or nil if there
// is none.
func (l *Loop) topology(state *fsm.State) *v1.Topology {
	effective := state.Effective()
	if l.effective != effective {
		l.effective, l.withTimings = effective, l.cfg.Timings.Over(effective)
	}
	return l.withTimings
}

// Over returns a copy of effective in which the non-zero timings override the policy. If
// all timings are 0, it returns effective itself.
func (t Timings) Over(effective *v1.Topology) *v1.Topology {
	if t == (Timings{}) || effective == nil {
		return effective
	}
	own := proto.CloneOf(effective)
	own.Policy = cmp.Or(own.Policy, &v1.Policy{})
	set := func(to **durationpb.Duration, d time.Duration) {
		if d != 0 {
			*to = durationpb.New(d)
		}
	}
	set(&own.Policy.DownAfter, t.DownAfter)
	set(&own.Policy.ReplaceAfter, t.ReplaceAfter)
	set(&own.Policy.ReturnAfter, t.ReturnAfter)
	return own
}

func (l *Loop) downAfter(state *fsm.State) time.Duration {
	return cmp.Or(l.cfg.Timings.DownAfter, state.Effective().GetPolicy().GetDownAfter().AsDuration(), defaultDown)
}
