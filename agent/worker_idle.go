package agent

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

// A daemon is idle if it runs without a service, because it has `keep_running` or another
// daemon needs it.

// countIdleEvery is how often the queue of a daemon without a service is counted. The
// host's sendmail adds to it at any time, and the node looks safe to remove until then.
const countIdleEvery = 2 * time.Second

// keepRunning adds daemon.Idle to choices that would stop a daemon that must run.
func (w *worker) keepRunning(t task, all choices, seen daemon.Observation) {
	why, sure := w.a.needs.why(w.name)
	if why == "" || t.StopsDaemon || all.set().Runs() || !seen.Running && !(sure && w.mayStartIdle(t, seen)) {
		return
	}
	if seen.Running {
		why = "its daemon runs with its ports closed, because " + why
	} else {
		why = joinDetails("its daemon does not run, although "+why, w.retry.why)
	}
	for name, c := range all {
		if c.why == "" {
			c.why = why
			all[name] = c
		}
	}
	all[daemon.Idle] = choice{mode: daemon.Closed}
}

// warnNotKept is the code of the warning that a daemon does not run, although it must.
const warnNotKept = "KEPT_DAEMON_DOWN"

// notKept returns an error if an idle daemon could not be started. No service fails then, so
// nothing else would show it.
func (w *worker) notKept(seen daemon.Observation, all choices) error {
	why, _ := w.a.needs.why(w.name)
	// An external daemon is kept only because the agent cannot stop it.
	unneeded := w.services[0].claim.GetDriver() == DriverExternal && !w.a.needs.isNeeded(w.name)
	if _, idle := all[daemon.Idle]; !idle || seen.Running || unneeded {
		return nil
	}
	return fmt.Errorf("daemon %s does not run, although %s; fix: read its log and repair it; the agent keeps trying to start it",
		w.name, joinDetails(why, w.retry.why, seen.Detail))
}

// mayStartIdle reports whether the agent may start a daemon that has no service. A freeze
// allows at most the restart after a crash.
func (w *worker) mayStartIdle(t task, seen daemon.Observation) bool {
	for _, asked := range t.Services {
		if asked.Blocked.Forbids(v1.Wanted_WANTED_SERVING) || asked.Blocked.Why != "" && !seen.Crashed {
			return false
		}
	}
	return t.Known && !w.unmanaged.set
}

// startsOrStopsIdle reports whether the daemon must start or stop, although no service
// changes its mode.
func startsOrStopsIdle(seen daemon.Observation, all choices) bool {
	if _, idle := all[daemon.Idle]; idle {
		return !seen.Running
	}
	for _, c := range all {
		if c.kept || c.mode != daemon.Absent {
			return false
		}
	}
	return seen.Running
}

// trackIdle updates w.unmanaged. It also corrects the observation of an idle daemon: a
// service without a port looks open whenever the daemon runs, but is not served then.
func (w *worker) trackIdle(seen daemon.Observation) {
	if seen.Running || seen.Adoptable {
		if err := w.unmanaged.put(seen.Adoptable); err != nil {
			w.a.log.Warn("cannot save whether Roster manages the daemon", "daemon", w.name, "error", err)
		}
	}
	if !seen.Running || w.wanted[daemon.Idle] == daemon.Absent || w.retry.why != "" {
		return
	}
	for _, s := range w.services {
		if is := seen.Services[s.name]; len(s.claim.GetEndpoints()) == 0 {
			is.Mode = daemon.Absent
			seen.Services[s.name] = is
		}
	}
}

func (w *worker) hasLocalQueue() bool {
	return slices.ContainsFunc(w.services, func(s *service) bool { return s.claim.GetLocalQueue() })
}

// mark is a flag that an empty file stores. The mark `unmanaged` must survive a reboot: if
// the agent started the operator's daemon before systemd does, it would close its ports.
type mark struct {
	path string
	set  bool
}

func readMark(path string) mark {
	_, err := os.Stat(path)
	return mark{path, err == nil}
}

func (m *mark) put(set bool) error {
	if m.set == set {
		return nil
	}
	if m.set = set; set {
		return os.WriteFile(m.path, nil, 0o600)
	}
	if err := os.Remove(m.path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
