// Package judge decides whether a history keeps the promises of Roster. It knows what the
// hosts really did, what clients saw, which sets were committed, and what status said, all with
// times. It must not know how the cluster decided, and imports nothing of Roster. All functions
// are pure. Begin reading at Verdict.
package judge

import "time"

// History has everything that happened, in any order.
type History struct {
	Heartbeat, DownAfter, DrainDelay time.Duration
	// OldSchema is true if the cluster begins with a schema before 3.
	OldSchema bool
	// LocalDisks is true if the users of each host have no other one.
	LocalDisks bool
	// CheckWithin is the interval of a check plus its time limit.
	CheckWithin time.Duration
	// Stores are the stores that have users.
	Stores []string
	Facts  []Fact
}

// Kind is the type of a fact. Facts of the same moment count in this order, which
// favours the cluster: services begin to answer before the commands of that moment, and
// stop answering after them.
type Kind int

const (
	// Applied means that a topology with these Floors is in force.
	Applied Kind = iota
	// Disturbed means that a fault began or ended. The cluster must notice that first.
	Disturbed
	// Ordered means that the operator gave an Order, for a Node or for all.
	Ordered
	// Wiped means that a new host has taken the id of a node.
	Wiped
	// Answers means that a service begins to work on a node, for the users of Store.
	Answers
	// Fails means that a service stops working, and no command caused it.
	Fails
	// Unchecked means that a service greets on a node whose check would fail, and has not ended
	// since the start of its service or its agent. What says which of them started.
	Unchecked
	// Set means that a node's set with this Version was committed. Wants has its
	// contents.
	Set
	// Acts means that an agent does Verb to a service.
	Acts
	// Held means that an agent has the set with this Version.
	Held
	// Stops means that a service stops answering because its agent drained or stopped
	// it.
	Stops
	// Cut means that an agent ended a session of a service that works and does not drain.
	Cut
	// Accepted means that a node has put a Message into its queue.
	Accepted
	// Delivered means that the receiver has got a Message.
	Delivered
	// Excused means that a fault or `--force` may lose or double a Message.
	Excused
	// Stranded means that Roster stopped a daemon, or gave its host away, with a Message in the
	// queue. What says which.
	Stranded
	// Looked means that Look has an observation of the cluster.
	Looked
	// Said means that a member answered with Status.
	Said
	// Ended means that all faults are repaired, and that the cluster has had the time to settle.
	// Look and Status are the last ones.
	Ended
)

// Fact is one thing that happened.
type Fact struct {
	At                   time.Time
	Kind                 Kind
	Node, Service, Store string
	Version              Version
	Wants                map[string]Want
	Verb                 Verb
	Floors               map[string]int
	Order                Order
	Message              int
	// Starts are those of a plan that the operator has approved.
	Starts []Start
	Look   *Observation
	Status *Status
	What   string
	// Unnoticed is how long the node's own agent may take to notice the fact, or an order to arrive.
	Unnoticed time.Duration
	// SafeMode is true if the cluster was already in safe mode when this set was
	// committed. Drain says who had drained its node.
	SafeMode bool
	Drain    Drainer
	// Outage is true if the operator has accepted that the users of its node have no other one.
	Outage bool
	// Observes is true if the agent of a set only observes, so that the set starts nothing.
	Observes bool
	// UsersOff is true if a pool of the topology has `users: off`.
	UsersOff bool
}

// Order is a kind of order, by the moves that it approves.
type Order int

const (
	// Change is an apply, a rollback, an approval or a restore. It may approve any move.
	Change Order = iota
	// OnNode is a drain or an undrain. It approves the moves that replace or return its node.
	OnNode
	// Other approves no move.
	Other
)

// Drainer says who drained a node. It is empty if nobody did.
type Drainer string

// Values of Drainer.
const (
	ByOperator    Drainer = "drain"
	ByMaintenance Drainer = "maintenance"
)

// Version identifies a set of a node.
type Version struct{ Epoch, Generation uint64 }

func (v Version) before(w Version) bool {
	if v.Epoch != w.Epoch {
		return v.Epoch < w.Epoch
	}
	return v.Generation < w.Generation
}

// Want is what a set asks of a service. A service that the set does not name must not
// run.
type Want int

// Values of Want.
const (
	Nothing Want = iota
	Serving
	Draining
)

// Verb is an action of an agent on a service.
type Verb string

// Values of Verb.
const (
	Ensure  Verb = "ensure"
	Undrain Verb = "undrain"
	Drain   Verb = "drain"
	Remove  Verb = "remove"
)

// asks returns what a set must ask of a service before an agent may do this.
func (v Verb) asks() Want {
	switch v {
	case Ensure, Undrain:
		return Serving
	case Drain:
		return Draining
	default:
		return Nothing
	}
}
