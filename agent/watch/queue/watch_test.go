package queue

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	v1 "roster/proto/roster/v1"
)

// silentTarget is a carrier whose target never answers.
type silentTarget struct{}

func (silentTarget) close() {}

func (silentTarget) push(ctx context.Context, _ *move, _ turn) error {
	select {
	case <-ctx.Done():
	case <-time.After(time.Hour):
	}
	return nil
}

func TestAWaitForTheTargetEndsWithItsOrderOrItsLimit(t *testing.T) {
	const change = 30 * time.Second
	order := &v1.QueueMove{Id: 1, To: "mail-2"}
	for name, c := range map[string]struct {
		then *v1.QueueMove
		ends time.Duration
		want v1.QueueMoveState
	}{
		"cancelled": {nil, change, running},
		"replaced":  {&v1.QueueMove{Id: 2, To: "mail-1"}, change, running},
		"kept":      {order, patience, failed},
	} {
		synctest.Test(t, func(t *testing.T) {
			var shown *v1.QueueMoveProgress
			k := New(Config{Logger: slog.New(slog.DiscardHandler), Report: func(_ *v1.QueueSummary, p *v1.QueueMoveProgress) { shown = p }})
			began := time.Now()
			k.move = &move{progress: &v1.QueueMoveProgress{Id: 1, State: running}, carrier: silentTarget{}, pace: pace{advanced: began}}
			k.Hear(&v1.HeartbeatAck{HasLeader: true, QueueMove: order})
			time.AfterFunc(change, func() { k.Hear(&v1.HeartbeatAck{HasLeader: true, QueueMove: c.then}) })
			k.followOrder(t.Context(), State{Running: true, Queued: new(uint32(7))}, order)
			if took, p := time.Since(began), k.move.reported(); took < c.ends || took > c.ends+2*roundEvery || p.GetState() != c.want {
				t.Errorf("%s: after %s: %v", name, took, p)
			}
			if shown.GetId() != 1 || shown.GetLastError() == "" {
				t.Errorf("%s: the progress during the wait is %v", name, shown)
			}
		})
	}
}

func TestAMessageGetsItsTurnAfterALongDelivery(t *testing.T) {
	for _, c := range []struct {
		advanced, delivered time.Duration
		want                bool
	}{{time.Minute, time.Hour, false}, {10 * time.Minute, time.Second, false}, {10 * time.Minute, 3 * time.Minute, true}, {16 * time.Minute, 0, true}} {
		p := pace{advanced: time.Now().Add(-c.advanced), delivered: time.Now().Add(-c.delivered)}
		if _, tooLong := p.idle(); tooLong != c.want {
			t.Errorf("%+v: %v", c, tooLong)
		}
	}
}
