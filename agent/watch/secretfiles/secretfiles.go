// Package secretfiles reports the keys and password files of the agent that every account of the host can
// read. A new agent does not start with such a file. One that has run before does, and status pages.
//
// The package must not know which files these are. Begin reading at Kind.
package secretfiles

import (
	"roster/agent/watch"
	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Kind adds these files to the report of each daemon, since a node has no report of its own.
var Kind = watch.Kind{Open: func(d watch.Daemon) watch.Watcher { return watcher{d.Host.SecretFaults} }}

type watcher struct{ faults func() []error }

var _ watch.Noticer = watcher{}

// Notices implements watch.Noticer.
func (w watcher) Notices() []*v1.Notice {
	return slice.Map(w.faults(), func(err error) *v1.Notice { return diagnosis.Of(err).Advice(health.SecretReadable) })
}
