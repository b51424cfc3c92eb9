package queue

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"
)

const (
	// proveWithin is how long a way that has never worked is tried.
	proveWithin = 20 * time.Second
	// entryAnswersWithin is how long a move waits for the target's entry before it uses the SMTP port.
	entryAnswersWithin = 5 * time.Second
	// entryReturnsWithin applies instead to an entry that has answered. Its agent probably restarts,
	// and more kinds of messages can move through it. This must be shorter than patience.
	entryReturnsWithin = 90 * time.Second
)

// connect proves the way, unless that is done. The target's agent has another key after a restart.
func (c *moverCarrier) connect(ctx context.Context, m *move, t turn) (err error) {
	if c.sender != nil && !c.unanswered && proto.Equal(c.target, t.target) {
		return nil
	}
	c.close()
	switch {
	case t.target.GetError() != "":
		err = fmt.Errorf("%s takes no messages: %s", t.order.GetTo(), t.target.GetError())
	case t.order.GetToDaemon() != "" && t.target.GetPort() == 0:
		return fmt.Errorf("the agent of %s has not opened its port yet", t.order.GetTo())
	default:
		err = c.prove(ctx, m, t)
	}
	if err != nil && c.failedAt.IsZero() {
		c.failedAt = time.Now()
	}
	return err
}

// prove sets the sender: one for the way of the order, or else one for its fallback.
func (c *moverCarrier) prove(ctx context.Context, m *move, t turn) error {
	sender, err := c.mover.Open(ctx, t.order, t.target)
	if err == nil {
		c.use(sender, t, false)
		return nil
	}
	idle, _ := m.pace.idle()
	staysSilent := errors.Is(err, ErrNoAnswer) && idle >= c.waitForEntry()
	if !staysSilent || t.order.GetFallbackPort() == 0 {
		return err
	}
	sender, unusable := c.mover.OpenFallback(ctx, t.order)
	if unusable != nil {
		return fmt.Errorf("%w. SMTP cannot replace it: %w", err, unusable)
	}
	c.use(sender, t, true)
	m.progress.UsedFallback = true
	return nil
}

// waitForEntry returns how long the move may be idle before it gives up a silent entry.
func (c *moverCarrier) waitForEntry() time.Duration {
	if c.proved && !c.onFallback {
		return entryReturnsWithin
	}
	return entryAnswersWithin
}

// use continues with a sender whose way is proved.
func (c *moverCarrier) use(sender Way, t turn, isFallback bool) {
	if isFallback != c.onFallback {
		clear(c.checked) // other messages stay on the other way
	}
	c.sender, c.target, c.onFallback = sender, t.target, isFallback
	c.uncompared = c.uncompared || !sender.Compares()
	c.proved, c.unanswered = true, false
}
