package worker

import (
	"context"
	"testing"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/measure"
	v1 "roster/proto/roster/v1"
)

// counter is a driver whose daemon runs and has a queue.
type counter struct {
	daemon.Driver
	queued *uint32
}

func (c *counter) Observe(context.Context) (daemon.Observation, error) {
	return daemon.Observation{Running: true, Queued: c.queued}, nil
}

func TestAQueueIsEmptyAfterTwoCountsOfZero(t *testing.T) {
	driver := &counter{}
	drains := decide.Goal{Services: map[string]decide.Request{"smtp-inbound": {Wanted: v1.Wanted_WANTED_DRAINING}}}
	w := &Worker{driver: driver, meter: new(measure.Meter), counts: new(Counts), goal: drains}
	const unknown = -1
	for i, c := range []struct{ counted, want int }{{0, unknown}, {0, 0}, {12, 12}, {0, 12}, {11, 11}, {unknown, unknown}, {0, unknown}, {0, 0}} {
		if driver.queued = nil; c.counted != unknown {
			driver.queued = new(uint32(c.counted))
		}
		got := unknown
		if seen, _ := w.look(t.Context()); seen.Queued != nil {
			got = int(*seen.Queued)
		}
		if got != c.want {
			t.Errorf("look %d: %d messages, want %d", i+1, got, c.want)
		}
	}
}
