package worker

import (
	"slices"

	"roster/agent/daemon/procfs"
	"roster/agent/internal/host/progress"
	"roster/agent/internal/mailserver"
	v1 "roster/proto/roster/v1"
)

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
	return err == nil && w.progress.Advanced(id) && !progress.Listens(id)
}
