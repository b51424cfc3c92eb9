package agent

import (
	"context"
	"time"

	"roster/agent/internal/decide"
)

// withKeptQueue adds the facts about a queue that a maintenance leaves on the disk.
func (w *worker) withKeptQueue(ctx context.Context, d decide.Daemon) decide.Daemon {
	if !hasLocalQueue(w.watch.spec) {
		return d
	}
	d.KeptMail = w.keptMail.set
	d.KeptMail = d.HasKeptMail()
	if err := w.keptMail.put(d.KeptMail); err != nil {
		w.a.log.Warn("cannot save whether the daemon has kept mail", "daemon", w.name, "error", err)
	}
	delivers := w.watch.queue != nil && d.MayStopWithMail() && w.watch.queue.Delivers(ctx)
	if !delivers {
		w.deliversSince = time.Time{}
	} else if w.deliversSince.IsZero() {
		w.deliversSince = d.Now
	}
	d.DeliversSince = w.deliversSince
	return d
}
