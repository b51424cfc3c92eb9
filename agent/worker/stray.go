package worker

import (
	"log/slog"
	"path/filepath"
	"sync"

	"roster/agent/decide"
	"roster/agent/host/jsonfile"
	"roster/internal/diagnosis"
)

// WarnCheckStarts is the code of the warning that the operator's check has started its stopped daemon.
const WarnCheckStarts = "CHECK_STARTS_DAEMON"

// IdleRuns keeps the decide.IdleRuns of a daemon in a file. Its methods are safe for concurrent use.
type IdleRuns struct {
	path string
	log  *slog.Logger

	mu sync.Mutex
	is decide.IdleRuns
}

func idleRunsPath(dir string) string { return filepath.Join(dir, "idle-check.json") }

// ReadIdleRuns reads the record in the folder of a daemon. It begins a new one if the command has changed.
func ReadIdleRuns(dir, command string, log *slog.Logger) *IdleRuns {
	r := &IdleRuns{path: idleRunsPath(dir), log: log}
	if err := jsonfile.Read(r.path, &r.is); err != nil {
		log.Warn("cannot read whether the check starts its daemon", "error", err)
	}
	if r.is.Command != command {
		r.is = decide.IdleRuns{Command: command, Stray: r.is.Stray, StrayPID: r.is.StrayPID}
	}
	if r.is.First.Ended.IsZero() {
		r.is.First.Ended = r.is.First.Began // the last agent process was killed during that run
	}
	return r
}

// Get returns the record.
func (r *IdleRuns) Get() decide.IdleRuns {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.is
}

// Update changes the record, and returns the new one.
func (r *IdleRuns) Update(change func(decide.IdleRuns) decide.IdleRuns) decide.IdleRuns {
	r.mu.Lock()
	defer r.mu.Unlock()
	was := r.is
	if r.is = change(was); r.is.Stored() != was.Stored() {
		if err := jsonfile.Write(r.path, r.is); err != nil {
			r.log.Warn("cannot save whether the check starts its daemon", "error", err)
		}
	}
	return r.is
}

// Warning returns an error if the command has started its daemon.
func (r *IdleRuns) Warning(daemon string) error {
	if !r.Get().StartsDaemon {
		return nil
	}
	return diagnosis.Errorf("its check command has started the stopped daemon %s, so it no longer runs while that is stopped; "+
		"fix: write `when_stopped: false` under `check`, or let the command start nothing with ROSTER_READ_ONLY=1 and remove %s. Then restart the agent",
		daemon, r.path)
}

// ForgetIdleRuns removes the record in the folder of a daemon.
func ForgetIdleRuns(dir string) {
	_ = jsonfile.Remove(idleRunsPath(dir)) // a file that stays only keeps its command from a new try
}
