package worker

import (
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/host/procfs"
	"roster/agent/host/procwatch"
	"roster/agent/mailserver"
	v1 "roster/proto/roster/v1"
)

// beginAttempt notes that the driver is about to start the daemon, if it is.
func (w *Worker) beginAttempt(want daemon.Set) {
	for _, s := range w.services {
		if !w.process.runs && want[s.name] == daemon.Open {
			s.start.Present = decide.StartAttempt{Began: time.Now()}
			s.health.KeepFailure(s.start.OutlastedAt())
		}
	}
}

// dropAttempt forgets an attempt that a newer set has interrupted. It has not failed.
func (w *Worker) dropAttempt() {
	for _, s := range w.services {
		s.start.Present = decide.StartAttempt{}
	}
}

// trackStart gives more time to a process that does not listen yet, while it makes progress.
func (w *Worker) trackStart() {
	starts := func(s *service) bool { return s.health.State() == v1.ServiceState_SERVICE_STATE_STARTING }
	if w.process.runs && slices.ContainsFunc(w.services, starts) && w.startHasAdvanced() {
		w.health.StartAdvanced()
	}
}

func (w *Worker) startHasAdvanced() bool {
	if server, has := mailserver.As[mailserver.Starter](w.server); has {
		return server.StartHasAdvanced()
	}
	if w.host.Simulated {
		return false
	}
	id, err := procfs.Find(int(w.process.pid))
	return err == nil && w.progress.Advanced(id) && !procwatch.Listens(id)
}
