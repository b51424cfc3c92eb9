package worker

import (
	"context"
	"time"

	"roster/agent/decide"
	"roster/agent/watch"
)

// withKeptQueue adds the facts about a queue that a maintenance leaves on the disk.
func (w *Worker) withKeptQueue(ctx context.Context, d decide.Daemon) decide.Daemon {
	if !watch.HasLocalQueue(w.spec) {
		return d
	}
	d.KeptMail = w.keptMail.set
	d.KeptMail = d.HasKeptMail()
	if err := w.keptMail.put(d.KeptMail); err != nil {
		w.host.Log.Warn("cannot save whether the daemon has kept mail", "daemon", w.name, "error", err)
	}
	delivers := d.MayStopWithMail() && w.watchers.Delivers(ctx)
	if !delivers {
		w.deliversSince = time.Time{}
	} else if w.deliversSince.IsZero() {
		w.deliversSince = d.Now
	}
	d.DeliversSince = w.deliversSince
	return d
}
