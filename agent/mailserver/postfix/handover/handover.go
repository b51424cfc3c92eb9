// Package handover takes messages out of the queue of a Postfix, and puts them into that of another
// node. It changes no settings of either Postfix, and reloads none.
//
// A Sender first checks each message with the target, and then hands it over: it holds the message,
// sends it, and deletes it. The target is an Entry in another agent, which gives each message to an
// smtpd process of its own that expands and filters nothing again. For another mail server, the order
// names its SMTP port. A Sender never changes from one to the other.
//
// The package must not know members, or when a move begins and ends. Begin reading at Sender.Hand
// and Entry.Admit. All methods are safe for concurrent use.
package handover

import (
	"context"
	"io"

	"roster/agent/watch/queue"
)

// The causes for which a message stays; see v1.QueueStay.
const (
	Filter      = "filter"
	Mailbox     = "mailbox"
	Route       = "route"
	Transport   = queue.Transport
	TLS         = queue.TLS
	RequireTLS  = "requiretls"
	Option      = queue.Option
	Held        = "held"
	Expanded    = "expanded"
	Refused     = "refused"
	Unconfirmed = queue.Unconfirmed
)

// Stay is the error for a message that cannot move unchanged.
type Stay = queue.Stay

// offer is a message without its content, as the target gets it.
type offer struct {
	envelope
	// From is the host name of the source.
	From string `json:"from"`
	// Hold asks the target to hold the message.
	Hold bool `json:"hold"`
	// Receipt names this attempt. It is random.
	Receipt string `json:"receipt"`
	// Deliveries are those of the source. They are nil on the way to an SMTP port, which cannot compare them.
	Deliveries *deliveries `json:"deliveries,omitempty"`
	// Allowed says in what they may differ from those of the target.
	Allowed allowed `json:"allowed,omitzero"`
}

// way leads to a target.
type way interface {
	// prove returns nil if the target answers, and is not this Postfix.
	prove(context.Context) error
	// check returns nil if the target would take a message unchanged.
	check(context.Context, offer) error
	// take gives a message to the target. The target takes it only if content ends with io.EOF.
	// known is false if the target's answer is missing.
	take(_ context.Context, _ offer, content io.Reader) (known bool, _ error)
	// took reports whether the target has taken the message of an attempt. After the answer no,
	// the target never takes it.
	took(_ context.Context, receipt string) (bool, error)
	// receiptsID names the receipts from which took answers. It is empty if the target keeps none.
	receiptsID() string
	close()
}
