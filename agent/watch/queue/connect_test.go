package queue

import (
	"context"
	"errors"
	"testing"

	v1 "roster/proto/roster/v1"
)

// closedTarget counts the ways that were opened to it.
type closedTarget struct {
	Mover
	opened int
}

func (s *closedTarget) Open(context.Context, *v1.QueueMove, *v1.QueueHandover) (Way, error) {
	s.opened++
	return nil, errors.New("no answer")
}

func TestNoWayToAnSMTPPortOpensWithoutConsentToEveryDifference(t *testing.T) {
	for _, c := range []struct {
		order *v1.QueueMove
		opens bool
	}{
		{&v1.QueueMove{Port: 25}, false},
		{&v1.QueueMove{Port: 25, AllowOtherTls: true}, false},
		{&v1.QueueMove{Port: 25, AllowOtherTransport: true}, false},
		{&v1.QueueMove{Port: 25, AllowOtherTls: true, AllowOtherTransport: true}, true},
		{&v1.QueueMove{ToDaemon: "postfix"}, true},
	} {
		target := &closedTarget{}
		carrier := &moverCarrier{mover: target}
		err := carrier.push(t.Context(), &move{}, turn{order: c.order, target: &v1.QueueHandover{Port: 7425}})
		if (target.opened > 0) != c.opens || (err == nil) != c.opens {
			t.Errorf("%v: %d ways were opened: %v", c.order, target.opened, err)
		}
	}
}
