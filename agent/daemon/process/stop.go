package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/daemon/sockets"
	"roster/agent/host/procfs"
)

// End asks a process to end and waits until it and its child processes have
// ended. It kills those that still run after `kill_after`.
func (r *runner) End(ctx context.Context, i Instance) error {
	family := i.Family()
	grace, cancel := context.WithTimeout(ctx, cmp.Or(r.command.GetKillAfter().AsDuration(), DefaultKillAfter))
	defer cancel()
	// If the stop command failed, waiting for its effect would be useless.
	if err := r.requestStop(grace, i); err == nil || errors.Is(err, os.ErrProcessDone) {
		if awaitExit(grace, i.ID, family) == nil {
			return nil
		}
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	family = i.Family()
	for _, id := range family {
		if err := id.Signal(unix.SIGKILL); err != nil && !errors.Is(err, os.ErrProcessDone) && !errors.Is(err, procfs.ErrPIDReused) {
			return err
		}
	}
	within, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := awaitExit(within, i.ID, family); err != nil {
		return fmt.Errorf("process %d was killed and does not end: %w", i.PID, err)
	}
	return nil
}

// requestStop runs the stop command, or sends the stop signal.
func (r *runner) requestStop(ctx context.Context, i Instance) error {
	if !i.Alive() {
		return os.ErrProcessDone
	}
	if len(r.command.Stop) > 0 {
		return r.commands.Run(ctx, r.command.Stop, "ROSTER_PID="+strconv.Itoa(i.PID))
	}
	return i.Signal(r.command.signal())
}

// awaitExit waits until a process and its child processes have ended, including
// those that were started meanwhile.
func awaitExit(ctx context.Context, id procfs.ID, family []procfs.ID) error {
	for len(family) > 0 {
		for _, one := range family {
			if err := one.Wait(ctx); err != nil {
				return err
			}
		}
		family = id.Family()
	}
	return nil
}

// EndLeftovers kills the child processes that still listen on the daemon's
// ports after the daemon has ended. Other children, such as those with open
// sessions, continue.
func (r *runner) EndLeftovers(ctx context.Context, last Instance) {
	open, err := sockets.At(sockets.Listening, r.commands.Spec.Endpoints(nil))
	if err != nil {
		return // the caller checks the ports too
	}
	for _, id := range last.Family() {
		if sockets.Held(id.PID, open) && id.Signal(unix.SIGKILL) == nil {
			_ = id.Wait(ctx)
		}
	}
}

// ExitReason returns a sentence that says how a process ended.
func (r *runner) ExitReason(ctx context.Context, i Instance) string {
	how := "it ended"
	e := r.watch(i.ID)
	select {
	case <-e.done:
		how = cmp.Or(e.how, how)
	case <-r.life.Done():
	case <-ctx.Done():
	}
	where := "Roster had not started it, so look in the daemon's own log"
	if !i.Adopted {
		where = r.commands.DescribeLog(i.LogAt)
	}
	return fmt.Sprintf("process %d is gone: %s; %s", i.PID, how, where)
}

// exitStatus says how a process ended. how is valid after done is closed.
type exitStatus struct {
	done chan struct{}
	how  string
}

// watch waits in the background until a process ends, and reads its exit
// status.
func (r *runner) watch(id procfs.ID) *exitStatus {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.ends[id]
	if e == nil {
		e = &exitStatus{done: make(chan struct{})}
		r.ends[id] = e
		r.watchers.Go(func() {
			if id.Wait(r.life) == nil {
				e.how = id.Reap()
				close(e.done)
			}
		})
	}
	return e
}
