// Package judge decides whether a history keeps the promises of Roster. It knows the world's facts
// and the operator's orders. What Roster does and says is judged, and is never taken for a fact.
//
// Each rule first looks for a harm, such as a client on a dead node. That harm is a violation unless
// an entry of Excuses covers it. The package must not know how the cluster decided, and imports
// nothing of Roster. All functions are pure. Begin reading at Verdict.
package judge

import "time"

// History has everything that happened, in any order.
type History struct {
	Heartbeat time.Duration
	// Began is when the steps began. The measure counts from then on.
	Began time.Time
	// LocalDisks is true if the users of each host have no other one.
	LocalDisks bool
	// Stores are the stores that have users.
	Stores []string
	Facts  []Fact
	// Incidents are those that Roster has told at the end.
	Incidents []Incident
}

// Kind is the type of a fact. Facts of the same moment count in this order, which
// favours the cluster: services begin to answer before the commands of that moment, and
// stop answering after them.
type Kind int

const (
	// Applied means that the operator's order for a Topology has taken effect.
	Applied Kind = iota
	// Disturbed means that a fault of a Node began or ended. Without a node, it is one of the members.
	Disturbed
	// Frozen means that the operator has ordered a Freeze.
	Frozen
	// Restored means that the operator replaces all members by a snapshot.
	Restored
	// Ordered means that the operator gave an Order, for a Node or for all.
	Ordered
	// Allowed means that the operator approves a plan to even out the sessions of a Store.
	Allowed
	// Wiped means that a new host has taken the id of a node.
	Wiped
	// Answers means that a service begins to work on a node, for the users of Store.
	Answers
	// Fails means that a service stops working, and no command caused it.
	Fails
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
	// Cut means that an agent ended sessions of a service that works.
	Cut
	// GivenUp means that an agent ended one session to even them out.
	GivenUp
	// Deafened means that an outage takes the subscription of a Node.
	Deafened
	// Replaces means that an agent begins to replace the running process of a Service with a Store.
	Replaces
	// Replaced means that this has ended.
	Replaced
	// Accepted means that a node has put a Message into its queue.
	Accepted
	// Delivered means that the receiver has got a Message.
	Delivered
	// Excused means that an Excuse applies to a Message.
	Excused
	// Stranded means that Roster stopped a daemon, or gave its host away, with a Message in the
	// queue. What says which.
	Stranded
	// Looked means that Look has an observation of the cluster.
	Looked
	// Said means that a member answered with Status.
	Said
	// Ended means that all faults are repaired, and that the cluster has had the time to settle.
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
	Topology             Topology
	Freeze               Freeze
	Excuse               Excuse
	Order                Order
	Message              int
	// Starts are the starts and drains of a plan that the operator has approved.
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
	// KeepsMail is as in Host, for stranded mail. The turn of its host may be newer than the last observation.
	KeepsMail bool
	// Observes is true if the agent of a set only observes, so that the set starts nothing.
	Observes bool
	// StandIns has the services for which a set makes its node a stand-in.
	StandIns []string
	// Closed and WrongCheck describe a service whose sessions are cut.
	Closed, WrongCheck bool
	// Sessions is their number, without the long ones.
	Sessions int
	// Silent is how long a session that was given up had carried no data.
	Silent time.Duration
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
