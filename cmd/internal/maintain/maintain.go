// Package maintain owns the caller's side of a maintenance: it asks for nodes, runs the operator's
// command for each, and reports the results. It must not know flags, or how the cluster chooses
// nodes. Begin reading at Run.Follow, which blocks and waits for all that it starts.
package maintain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/internal/maintenance"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// ErrInterrupted means that the operator ended the command. The maintenance waits.
var ErrInterrupted = errors.New("interrupted: no further work begins; fix: use `roster maintenance resume` with the same command, or `roster maintenance abort`")

var errInterruptedLate = errors.New("interrupted: the maintenance was aborted before; fix: check the hosts that are still drained, then undrain them")

// Run is one run of a maintenance.
type Run struct {
	API v1.MaintenanceServiceClient
	// Number is the result of the start or the resume.
	Number uint64
	// Command has the program and its arguments. It is empty if agents do the work.
	Command []string
	// Undo is a command line for sh that takes the work on a node back. It may be empty.
	Undo string
	// RequestID returns a new request id. Limit bounds the time of one call.
	RequestID func() string
	Limit     func(context.Context) (context.Context, context.CancelFunc)
	// In is the command's input, or nil. Out and Err get its output.
	In       io.Reader
	Out, Err io.Writer
	// Show is called with each answer, or with the error of a call that is repeated.
	Show func(*v1.Maintenance, error)
}

// Follow works until the maintenance has ended or stopped, and no command runs any more. It returns
// the last state. It continues while no member answers or there is no leader.
func (r Run) Follow(ctx context.Context) (last *v1.Maintenance, err error) {
	var commands sync.WaitGroup
	jobs := map[order]*job{}
	defer func() {
		commands.Wait()
		r.leave(ctx)
		err = endOf(last, jobs, err)
	}()
	for {
		busy, refused := false, false
		for _, j := range jobs {
			select {
			case <-j.ended:
				refused = refused || j.err != nil
			default:
				busy = true
			}
		}
		answer, err := r.next(ctx, false)
		switch {
		case ctx.Err() != nil:
			return last, ErrInterrupted
		case err != nil && !follow.Temporary(err) && !busy: // while a command runs, the error is shown at once
			return last, err
		case err != nil:
			r.Show(last, err)
		default:
			last = answer.GetMaintenance()
			r.Show(last, nil)
			for _, o := range ordersIn(answer) {
				if jobs[o] == nil && !refused { // a run gets each order once
					j := &job{order: o, ended: make(chan struct{}), rebooted: make(chan struct{})}
					jobs[o], busy = j, true
					commands.Go(func() { r.work(ctx, j, answer.GetMaintenance().GetSettings()) })
				}
			}
			for _, j := range jobs {
				if maintenance.Find(last, j.node).GetRebooted() {
					j.reboot.Do(func() { close(j.rebooted) })
				}
			}
			if !busy && (refused || last.GetState() != maintenance.Running) {
				return last, nil
			}
		}
		if !pause.For(ctx, follow.Interval) {
			return last, ErrInterrupted
		}
	}
}

func ordersIn(answer *v1.NextMaintenanceNodesResponse) (all []order) {
	for _, node := range answer.GetNodes() {
		all = append(all, order{node: node})
	}
	for _, node := range answer.GetUndoNodes() {
		all = append(all, order{node: node, undo: true})
	}
	return all
}

// endOf returns the error with which a run ends. After an abort, no member takes the results of jobs.
func endOf(last *v1.Maintenance, jobs map[order]*job, err error) error {
	if last.GetState() != v1.MaintenanceState_MAINTENANCE_STATE_ABORTED {
		for _, j := range jobs {
			err = cmp.Or(err, j.err)
		}
	} else if errors.Is(err, ErrInterrupted) {
		return errInterruptedLate
	}
	return err
}

func (r Run) next(ctx context.Context, leave bool) (*v1.NextMaintenanceNodesResponse, error) {
	ctx, cancel := r.Limit(ctx)
	defer cancel()
	// A member that has just died must not use up the time for which the run counts as connected.
	ctx, cancel = context.WithTimeout(ctx, maintenance.ConnectedFor/3)
	defer cancel()
	return r.API.NextMaintenanceNodes(ctx, &v1.NextMaintenanceNodesRequest{Run: r.Number, Leave: leave})
}

// leave lets the next run begin at once. If that fails, the next run only waits longer.
func (r Run) leave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	_, _ = r.next(ctx, true)
}

// report sends the result of a job until a member has answered. After an interrupt it tries once.
func (r Run) report(ctx context.Context, request *v1.ReportMaintenanceNodeRequest) error {
	request.RequestId, request.Run = r.RequestID(), r.Number
	for {
		limited, cancel := r.Limit(context.WithoutCancel(ctx))
		_, err := r.API.ReportMaintenanceNode(limited, request)
		cancel()
		if err == nil {
			return nil
		}
		if !follow.Temporary(err) || !pause.For(ctx, follow.Interval) {
			unstored := fmt.Errorf("the result of %s was not stored: %s", request.GetNode(), exit.Sentence(err))
			return exit.With(exit.Code(err), exit.Reworded(err, unstored, nil))
		}
	}
}
