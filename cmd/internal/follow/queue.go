package follow

import (
	"context"
	"errors"
	"fmt"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/fsm/record"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// QueueMoved waits until the move of a node's queue has ended, and returns the node. If ctx ends
// first, the move continues. After a deadline, the error has exit.Deadline.
func QueueMoved(ctx context.Context, id string, read ReadNode, progress Progress) (*v1.Node, error) {
	var left []string
	for {
		node, s, err := read(ctx)
		switch {
		case err == nil && record.RunningQueueMove(node) == nil:
			return node, nil
		case err == nil:
			left = []string{view.QueueMove(node)}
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
			err = exit.With(exit.Deadline, err)
		}
		return nil, err
	}
}
