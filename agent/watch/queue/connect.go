package queue

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// proveWithin is how long a way that has never worked is tried.
const proveWithin = 20 * time.Second

// isCompared reports whether the target of a move compares the transport and the TLS policy of each
// message with its own. Its agent does that, and its SMTP port cannot.
func isCompared(order *v1.QueueMove) bool { return order.GetToDaemon() != "" }

// checkConsent returns an error for a move that compares nothing, unless the operator has accepted every
// difference. Members refuse such an order only from schema 6 on.
func checkConsent(order *v1.QueueMove) error {
	if isCompared(order) || order.GetAllowOtherTls() && order.GetAllowOtherTransport() {
		return nil
	}
	return diagnosis.Errorf("%s cannot compare its transports and TLS policies with those of this node; "+
		"fix: choose another target, or add --allow-other-tls and --allow-other-transport", order.GetTo())
}

// connect proves the way, unless that is done. The target's agent has another key after a restart.
func (c *moverCarrier) connect(ctx context.Context, t turn) (err error) {
	if c.sender != nil && !c.unanswered && proto.Equal(c.target, t.target) {
		return nil
	}
	c.close()
	switch {
	case t.target.GetError() != "":
		err = fmt.Errorf("%s takes no messages: %s", t.order.GetTo(), t.target.GetError())
	case isCompared(t.order) && t.target.GetPort() == 0:
		return fmt.Errorf("the agent of %s has not opened its port yet", t.order.GetTo())
	default:
		err = c.prove(ctx, t)
	}
	if err != nil && c.failedAt.IsZero() {
		c.failedAt = time.Now()
	}
	return err
}

// prove sets the sender, once its way has answered.
func (c *moverCarrier) prove(ctx context.Context, t turn) error {
	sender, err := c.mover.Open(ctx, t.order, t.target)
	if err != nil {
		return err
	}
	c.sender, c.target = sender, t.target
	c.proved, c.unanswered = true, false
	return nil
}
