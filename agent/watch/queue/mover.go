package queue

import (
	"context"
	"errors"

	v1 "roster/proto/roster/v1"
)

// Mover hands the messages of a mail server to other nodes, and takes theirs.
type Mover interface {
	// Open returns the way that an order names, once it is proved.
	Open(_ context.Context, order *v1.QueueMove, target *v1.QueueHandover) (Way, error)
	// Settle finishes interrupted handovers. It returns the messages that another node may have, by id.
	Settle(context.Context) (map[string]*Stay, error)
	// Admit opens the entry for exactly these nodes, and returns its key and port, also after an error.
	Admit(context.Context, []*v1.QueueSource) (*v1.QueueHandover, error)
}

// Way leads to the target of a move.
type Way interface {
	// Check returns nil if the target would take a message unchanged. Hand moves it.
	Check(_ context.Context, id string, held bool) error
	Hand(_ context.Context, id string) error
	// Settle is like Mover.Settle, and also asks the target which messages it has.
	Settle(context.Context) (map[string]*Stay, error)
	Close()
}

// Leftover is what an interrupted move has left in the daemon's settings.
type Leftover interface {
	Exists() bool
	// Remove must be repeated while the leftover exists.
	Remove(context.Context) error
}

var (
	// ErrBusy means that the daemon works on a message, or that the message has left the queue.
	ErrBusy = errors.New("the message is in use")
	// ErrNoRelay means that the target's SMTP port does not relay mail for this node.
	ErrNoRelay = errors.New("the target does not relay")
	// ErrNoAnswer means that the target's Entry has not answered.
	ErrNoAnswer = errors.New("no answer from the target's agent")
)

// The causes of a Stay that the keeper knows. A Mover has more; see v1.QueueStay.
const (
	Option      = "option"
	Pickup      = "pickup"
	TLS         = "tls"
	Transport   = "transport"
	Unconfirmed = "unconfirmed"
)

// Stay says why a message cannot move unchanged. It is the error for such a message. Other errors
// may pass by themselves.
type Stay struct {
	Cause  string `json:"cause"`
	Detail string `json:"detail"`
	// Allowable means that the operator can accept the difference; see v1.QueueStay.
	Allowable bool `json:"allowable,omitempty"`
}

func (s *Stay) Error() string { return s.Cause + ": " + s.Detail }
