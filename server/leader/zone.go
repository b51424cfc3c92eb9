package leader

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/schema"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
)

// confirmsZones is the first schema with the command ConfirmZone.
const confirmsZones = schema.Third

// ConfirmZones lets drains go on when the DNS secondaries know of them, until ctx ends. confirmation
// returns what they have, or nil if that is unknown.
func (l *Loop) ConfirmZones(ctx context.Context, confirmation func(*fsm.State, time.Time) *storev1.ConfirmZone) error {
	var done *storev1.ConfirmZone
	for pause.For(ctx, l.cfg.Tick) {
		state := l.cfg.Machine.State()
		next := confirmation(state, time.Now())
		if next == nil || state.Cluster().GetSchema() < confirmsZones || proto.Equal(next, done) {
			continue
		}
		if !state.Awaits(next) || l.write(ctx, fsm.Command(next)) {
			done = next
		}
	}
	return ctx.Err()
}
