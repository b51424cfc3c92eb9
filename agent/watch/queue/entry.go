package queue

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

const (
	// entryEvery is the pause between two looks at who may use the entry.
	entryEvery = 250 * time.Millisecond
	// entryLease is how long the entry stays open without a member's confirmation.
	entryLease = time.Minute
)

// keepEntry keeps the entry open for the nodes whose queues move here, until ctx ends.
func (k *Keeper) keepEntry(ctx context.Context) {
	entry := k.c.Mover
	defer func() { _, _ = entry.Admit(ctx, nil) }() // closing never fails
	for was := (*v1.QueueHandover)(nil); ; {
		sources, refusal := admitted(k.stateNow(), k.heardNow(), k.c.ChangedConfig, time.Now())
		is, err := entry.Admit(ctx, sources)
		if err := errors.Join(refusal, err); err != nil {
			is.Error = err.Error()
		}
		if port := is.GetPort(); port != was.GetPort() {
			k.c.Logger.Info("entry for the queues of other nodes changed", "open", port != 0, "port", max(port, was.GetPort()))
		}
		if !proto.Equal(is, was) {
			k.c.ReportEntry(is)
		}
		if was = is; !k.c.Ticks.Wait(ctx, entryEvery) {
			return
		}
	}
}

// admitted returns the nodes whose messages the daemon takes now, or why it refuses those that ask.
func admitted(s State, h heard, changedConfig func() string, now time.Time) ([]*v1.QueueSource, error) {
	switch {
	case len(h.sources) == 0 || now.Sub(h.time) > entryLease:
		return nil, nil
	case !s.Running || !s.Open || s.Drains:
		return nil, errors.New("its daemon is stopped, or drains")
	}
	// A move compares the config files, so these must be what the daemon uses.
	if file := changedConfig(); file != "" {
		return nil, diagnosis.Errorf("its daemon has not loaded %s; fix: reload that daemon, and repeat the move", file)
	}
	return h.sources, nil
}
