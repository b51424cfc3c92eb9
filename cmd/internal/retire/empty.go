package retire

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/cmd/internal/view"
	"roster/internal/node"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// listedWithin is how long the agent of a drained node may need to list its queue again.
const listedWithin = time.Minute

// way is the queue of a daemon, with a node that may take it.
type way struct{ daemon, to string }

// AwaitEmpty waits until the draining node has nothing that the cluster would lose, and moves its queues meanwhile.
// The error has exit.Blocked if an operator must act first.
func (h *Host) AwaitEmpty(ctx context.Context, progress follow.Progress) error {
	var last *v1.Node
	read := func(ctx context.Context) (*v1.Node, *v1.Status, error) {
		n, err := h.readAndMove(ctx)
		if err != nil {
			return nil, nil, err
		}
		last = n
		answer, err := once(ctx, h, h.Cluster.GetStatus, &v1.GetStatusRequest{})
		return n, answer.GetStatus(), err
	}
	var drained time.Time
	for {
		n, err := follow.Drained(ctx, h.Node, read, progress)
		if err != nil {
			return h.withFailedMove(err, last)
		}
		left := node.NotEmpty(n)
		if move := node.RunningQueueMove(n); left == nil && move != nil && node.Live(n) {
			// The agent reports the end of a move some seconds after its last message.
			left = reasons.New(reasons.QueueMoveRuns, "node", h.Node, "to", move.GetTo())
		}
		if left == nil {
			return nil
		}
		if drained.IsZero() || node.RunningQueueMove(n) != nil {
			drained = time.Now()
		}
		if time.Since(drained) >= listedWithin {
			return h.withFailedMove(exit.BlockedBy(left, errors.New(reasons.Text(left))), n)
		}
		if !pause.For(ctx, follow.Interval) {
			return unfinished(ctx, left)
		}
	}
}

func unfinished(ctx context.Context, left *v1.Reason) error {
	err := errors.New(reasons.Text(left))
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return exit.TimedOut(err, left)
	}
	return err
}

// readAndMove reads the node. If mail waits there, it first offers that to the next node that has not failed to take it.
func (h *Host) readAndMove(ctx context.Context) (*v1.Node, error) {
	read := func() (*v1.Node, error) {
		response, err := once(ctx, h, h.Nodes.GetNode, &v1.GetNodeRequest{Id: h.Node})
		return response.GetNode(), err
	}
	n, err := read()
	if err != nil {
		return nil, err
	}
	h.noteMove(n)
	if !node.HasDrain(n) || node.Ending(n).Queued == 0 || node.RunningQueueMove(n) != nil {
		return n, nil
	}
	answer, err := h.ask(ctx)
	if err != nil {
		return nil, err
	}
	moves := answer.GetQueueMoves()
	i := slices.IndexFunc(moves, func(m *v1.PossibleQueueMove) bool { return !h.failed[way{m.GetDaemon(), m.GetTo()}] })
	if i < 0 {
		return n, nil
	}
	request := &v1.MoveQueueRequest{RequestId: h.RequestID(), Id: h.Node, Daemon: moves[i].GetDaemon(), To: moves[i].GetTo()}
	response, err := once(ctx, h, h.Queues.MoveQueue, request)
	switch {
	case status.Code(err) == codes.FailedPrecondition: // a node has changed since the answer
		return n, nil
	case err != nil:
		return nil, err
	}
	h.begun[response.GetIndex()] = true
	return read()
}

// noteMove remembers whether a move of this run has left mail behind. An older failure does not count, since the
// operator may have repaired its cause.
func (h *Host) noteMove(n *v1.Node) {
	if h.begun == nil {
		h.begun, h.failed = map[uint64]bool{}, map[way]bool{}
	}
	switch m := n.GetQueueMove(); {
	case node.RunningQueueMove(n) != nil:
		h.begun[m.GetId()] = true
	case h.begun[m.GetId()]:
		delete(h.begun, m.GetId())
		h.failed[way{m.GetDaemon(), m.GetTo()}] = m.GetProgress().GetState() != v1.QueueMoveState_QUEUE_MOVE_STATE_DONE
		h.Moves = append(h.Moves, view.QueueMove(n))
	}
}

// withFailedMove adds to an error why the last move has left mail on the node, if it has.
func (h *Host) withFailedMove(err error, n *v1.Node) error {
	if m := n.GetQueueMove(); !h.failed[way{m.GetDaemon(), m.GetTo()}] || node.RunningQueueMove(n) != nil {
		return err
	}
	return fmt.Errorf("%w\n  %s", err, strings.Join(view.QueueMoveLines(n), "\n  "))
}
