package follow

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/internal/node"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// ErrUndrained means that an operator cancelled the drain.
var ErrUndrained = errors.New("the drain was called off")

// ErrLeft means that the command stopped waiting, but the drain continues.
var ErrLeft = errors.New("nobody waits for the drain any more")

// maxUnassignedReads is how many reads may show an unassigned service as still running.
// After that, the wait ends, because Roster probably does not manage that
// service.
const maxUnassignedReads = 20

// ReadNode reads a node and the status around it once.
type ReadNode func(ctx context.Context) (*v1.Node, *v1.Status, error)

// Drained waits until no service of Roster is left on a draining node, and
// returns the node. If ctx ends first, the drain continues. After a deadline,
// the error has exit.Deadline and lists the remaining work. After a
// cancellation, it is ErrLeft.
func Drained(ctx context.Context, id string, read ReadNode, progress Progress) (*v1.Node, error) {
	var left []string
	var shown *v1.Status
	var blocker obstacle
	blocked := func(why *v1.Reason) error {
		return blockedError(id+" will not become empty by itself", why, append(left, drainHint(id)))
	}
	for unassignedReads := 0; ; {
		node, s, err := read(ctx)
		switch {
		case err == nil:
			left, shown = view.Left(node, s), s
			progress(s, left, nil)
			if node.GetSettings().GetDrain() == nil {
				return node, exit.Replaced(fmt.Errorf("%s serves again: %w", id, ErrUndrained), map[string]string{"node": id})
			}
			if empty(node) || unassigned(node) && unassignedReads >= maxUnassignedReads {
				return node, nil
			}
			if unassigned(node) && !slices.ContainsFunc(node.GetReports(), drains) {
				blocker = obstacle{}
				unassignedReads++
			} else {
				unassignedReads = 0
				if why := blocker.confirm(drainObstacle(ctx, node, s)); why != nil {
					return node, blocked(why)
				}
			}
		case over(ctx):
		case Temporary(err):
			blocker = obstacle{}
			progress(shown, left, err)
		default:
			return nil, fmt.Errorf("read %s: %w", id, err)
		}
		if !pause.For(ctx, Interval) {
			if why := blocker.atDeadline(ctx); why != nil {
				return nil, blocked(why)
			}
			return nil, drainWaitError(ctx.Err(), id, left)
		}
	}
}

// drains reports whether the agent is still ending a service.
func drains(r *v1.ServiceReport) bool { return r.GetState() == v1.ServiceState_SERVICE_STATE_DRAINING }

// unassigned reports whether nothing is assigned to a node, its agent has
// received that, and no session or message is left.
func unassigned(n *v1.Node) bool {
	if !node.Drained(n) {
		return false
	}
	return n.GetState() == v1.NodeState_NODE_STATE_DOWN || !node.AgentLags(n)
}

// empty reports whether no service runs on the node any more, as far as members
// know.
func empty(node *v1.Node) bool {
	if !unassigned(node) {
		return false
	}
	return node.GetState() == v1.NodeState_NODE_STATE_DOWN || !slices.ContainsFunc(node.GetReports(), view.Runs)
}

func drainWaitError(cause error, id string, left []string) error {
	still := ""
	if len(left) > 0 {
		still = "\n  " + strings.Join(left, "\n  ")
	}
	if errors.Is(cause, context.DeadlineExceeded) {
		return exit.TimedOut(fmt.Errorf("the wait has reached its --timeout, and %s is not empty%s\n  %s", id, still, drainHint(id)))
	}
	return fmt.Errorf("%w%s\n  %s", ErrLeft, still, drainHint(id))
}

func drainHint(id string) string {
	return fmt.Sprintf("the drain goes on: `roster node drain %s --wait` waits for it again, `roster node undrain %[1]s` calls it off", id)
}

// QueueMoved waits until the move of a node's queue has ended, and returns the node. If ctx ends
// first, the move continues. After a deadline, the error has exit.Deadline.
func QueueMoved(ctx context.Context, id string, read ReadNode, progress Progress) (*v1.Node, error) {
	var left []string
	for {
		n, s, err := read(ctx)
		switch {
		case err == nil && node.RunningQueueMove(n) == nil:
			return n, nil
		case err == nil:
			left = view.QueueMoveLines(n)
			progress(s, left, nil)
		case ctx.Err() != nil:
		case Temporary(err):
			progress(nil, left, err)
		default:
			return nil, fmt.Errorf("read %s: %w", id, err)
		}
		if pause.For(ctx, Interval) {
			continue
		}
		err = fmt.Errorf("the queue of %s still moves: `roster queue list` shows how far it is, `roster queue move %[1]s --cancel` ends it", id)
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			err = exit.TimedOut(err)
		}
		return nil, err
	}
}
