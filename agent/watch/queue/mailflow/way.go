package mailflow

// A host usually has several ways out: it delivers to its mailboxes, sends through a relay, and has a filter. Each can
// fail alone. So only a delivery on the same way clears a failure.

// Way is one way on which mail leaves a queue. The zero value stands for mail whose way is unknown. Any delivery
// clears its failures.
type Way struct {
	Kind Kind
	// Name tells two ways of one kind apart.
	Name string
}

// Kind says whose servers a way leads to.
type Kind int

// The kinds of ways.
const (
	// Outside leads to the receivers' own servers. Some of those are always dead, or ask for a later attempt.
	Outside Kind = iota
	// Relay leads to a server that the site uses for its mail in general.
	Relay
	// Mailboxes leads to the site's mailboxes, or to a program or a server on this host.
	Mailboxes
	// Filter leads to a content filter. That gives its mail back, so the mail has not left the node.
	Filter
)

// Route is the way of the mail for one domain.
type Route struct {
	Domain string
	Way    Way
}
