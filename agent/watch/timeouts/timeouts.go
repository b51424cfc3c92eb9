// Package timeouts reports whether the database of a daemon soon frees the locks of a dead node. Only the checklist
// for production reads that report.
//
// The package must not know one mail server. Begin reading at Kind.
package timeouts

import (
	"context"
	"time"

	"roster/agent/mailserver"
	"roster/agent/watch"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// readEvery is the pause between two questions. Each one is a login to the database.
	readEvery = 10 * time.Minute
	// rereadEvery is that pause while the result is not good, so that an operator soon sees a correction.
	rereadEvery = 30 * time.Second
	readWithin  = 10 * time.Second
)

// Teller knows the database of a daemon.
type Teller interface {
	// StoreTimeouts returns nil if it does not know which database that is.
	StoreTimeouts(context.Context) *v1.StoreTimeouts
}

// Kind watches the daemons that have a shared store and a Teller.
var Kind = watch.Kind{Open: open}

type watcher struct {
	daemon watch.Daemon
	teller Teller
}

func open(d watch.Daemon) watch.Watcher {
	teller, knows := mailserver.As[Teller](d.Server)
	if !knows || d.SharedStore == "" {
		return nil
	}
	return &watcher{daemon: d, teller: teller}
}

// Run implements watch.Runner.
func (w *watcher) Run(ctx context.Context) {
	for ctx.Err() == nil {
		limited, cancel := context.WithTimeout(ctx, readWithin)
		found := w.teller.StoreTimeouts(limited)
		cancel()
		if ctx.Err() != nil {
			return
		}
		w.daemon.Health.PutReport(func(r *v1.DaemonReport) { r.StoreTimeouts = found })
		if found == nil || found.GetUnknown() != "" || len(found.GetTooLong()) > 0 {
			pause.For(ctx, rereadEvery)
		} else {
			pause.For(ctx, readEvery)
		}
	}
}
