package exec

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/daemon/supervisor"
	"roster/agent/host/procfs"
	"roster/internal/diagnosis"
	"roster/proto/pause"
)

// Look reports whether an instance runs. If a script is changing the daemon,
// Look waits for it.
func (r *runner) Look(ctx context.Context, i supervisor.Instance) (supervisor.Instance, bool, error) {
	select {
	case r.busy <- struct{}{}:
		<-r.busy
	case <-ctx.Done():
		return i, false, context.Cause(ctx)
	}
	if gone := r.history().gone; !gone.IsZero() && gone.Equal(i.Started) {
		return i, false, nil // the process that runs now was not started by this driver
	}
	now, runs, err := r.confirmedStatus(ctx, i)
	if err != nil || runs {
		return now, runs, err
	}
	// The script's "not running" is ignored while the daemon's program listens
	// on its ports.
	id, err := r.listener()
	r.updateHistory(func(m *statusHistory) {
		if id.PID != 0 {
			m.ignoredStatusReason = fmt.Sprintf("`status` says that it does not run, but its program still listens, as process %d", id.PID)
		} else if err == nil {
			m.gone = i.Started
		}
	})
	return i, id.PID != 0, err
}

// confirmedStatus runs the status script, and repeats it after a pause if the result is
// "not running". That result can be temporary during a reload, or while a new process
// replaces the old one.
func (r *runner) confirmedStatus(ctx context.Context, i supervisor.Instance) (supervisor.Instance, bool, error) {
	now, runs, err := r.status(ctx, i)
	if err != nil || runs || r.history().stopped == i.Name {
		return now, runs, err
	}
	delay := recheckDelay
	if r.watch.HasEnded() {
		delay = recheckEnded
	}
	if !pause.For(ctx, delay) {
		return i, false, context.Cause(ctx)
	}
	now, runs, err = r.status(ctx, i)
	if err == nil && !runs {
		r.updateHistory(func(m *statusHistory) { m.stopped = i.Name })
	}
	return now, runs, err
}

// listener finds a process that runs the daemon's program and listens on the
// daemon's ports.
func (r *runner) listener() (procfs.ID, error) {
	program := r.history().program
	if program == "" {
		return procfs.ID{}, nil
	}
	open, err := sockets.At(sockets.Listening, r.commands.Spec.Endpoints(nil))
	if err != nil || len(open) == 0 {
		return procfs.ID{}, err
	}
	for _, id := range procfs.All() {
		if id.PID != os.Getpid() && id.Program() == program && sockets.Held(id.PID, open) {
			return id, nil
		}
	}
	return procfs.ID{}, nil
}

// Find looks for a running instance that this driver did not start.
func (r *runner) Find(ctx context.Context, _ *supervisor.Instance) (*supervisor.Instance, error) {
	names := []string{"a"}
	if r.scripts.Overlap {
		names = append(names, "b")
	}
	for _, name := range names {
		i, runs, err := r.status(ctx, supervisor.Instance{Name: name})
		if err != nil || runs {
			return &i, err
		}
	}
	return nil, nil
}

// ExitReason returns a sentence that refers the operator to the logs.
func (r *runner) ExitReason(context.Context, supervisor.Instance) string {
	return "`status` says that the daemon does not run; see the daemon's own log, or " + r.commands.LogPath()
}

// notRunning is the exit status of a status script for "not running" (LSB).
const notRunning = 3

// status runs the status script for an instance.
func (r *runner) status(ctx context.Context, i supervisor.Instance) (supervisor.Instance, bool, error) {
	output, err := r.commands.Output(ctx, r.scripts.Status, "ROSTER_INSTANCE="+i.Name)
	var exit *exec.ExitError
	switch {
	case err == nil:
	case errors.As(err, &exit) && exit.ExitCode() == notRunning:
		return i, false, nil
	default:
		return i, false, diagnosis.Errorf("whether it runs is not known (status must exit with 0 or %d): %w; fix: correct the command `status`, or give the agent the rights for it", notRunning, err)
	}
	line, _, _ := strings.Cut(output, "\n")
	if pid, err := strconv.Atoi(strings.TrimSpace(line)); err == nil && pid > 1 {
		if id, err := procfs.Find(pid); err == nil {
			i.ID, i.Started = id, id.Began()
		}
	}
	r.updateHistory(func(m *statusHistory) {
		m.ignoredStatusReason = ""
		if m.stopped == i.Name {
			m.stopped = ""
		}
		if program := i.Program(); program != "" {
			m.program = program
		}
	})
	return i, true, nil
}

// statusHistory is the knowledge from earlier results of the status script.
type statusHistory struct {
	// program is the path of the daemon's executable. It is empty if the script
	// printed no pid.
	program string
	// stopped names an instance that is known not to run: the status script reported "not
	// running" twice, or once after the stop script.
	stopped string
	// gone is the start time of the instance that ended last.
	gone time.Time
	// ignoredStatusReason says why the result of `status` is ignored, for operators.
	ignoredStatusReason string
}

func (r *runner) history() statusHistory {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.seen
}

func (r *runner) updateHistory(change func(*statusHistory)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.seen)
}
