// Package judge decides whether a history keeps the promises of Roster. It knows what
// the services of each host really did, which sets were committed, which sets agents
// had and what they did, all with times. It must not know how the cluster decided. All
// functions are pure.
package judge

import "time"

// History has everything that happened, in any order.
type History struct {
	Heartbeat, DownAfter time.Duration
	Facts                []Fact
}

// Kind is the type of a fact. Facts of the same moment count in this order, which
// favours the cluster: services begin to answer before the commands of that moment, and
// stop answering after them.
type Kind int

const (
	// Sent means that a topology with these Floors was sent. It may be in force from
	// now on.
	Sent Kind = iota
	// Acked means that this topology is in force.
	Acked
	// Disturbed means that something happened which the cluster must notice first. What
	// describes it.
	Disturbed
	// Answers means that a service begins to answer on a node.
	Answers
	// Fails means that a service stops answering, and no command caused it.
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
	// Looked means that Look has an observation of the cluster.
	Looked
)

// String returns the name of the kind.
func (k Kind) String() string {
	return [...]string{"sent", "acked", "disturbed", "answers", "fails", "set", "acts", "held", "stops", "looked"}[k]
}

// Fact is one thing that happened.
type Fact struct {
	At            time.Time
	Kind          Kind
	Node, Service string
	Version       Version
	Wants         map[string]Want
	Verb          Verb
	Floors        map[string]int
	Look          Observation
	What          string
	// SafeMode is true if the cluster was already in safe mode when this set was
	// committed.
	SafeMode bool
}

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

// Observation is an observation of the cluster at one moment.
type Observation struct {
	// Leader is true if a member leads and reaches a majority.
	Leader bool
	// RepairAllowed is true if repair is automatic, nothing is frozen, and the cluster is not in
	// safe mode.
	RepairAllowed bool
	// Sure counts, by service, the nodes that answer and have a good connection, so
	// that the cluster must know of them.
	Sure map[string]int
	// Eligible has the nodes that could take a service, by service.
	Eligible map[string][]string
	// Starting is true for each service of which a start is in progress.
	Starting map[string]bool
	// Failed has the stated reason of a start that failed, by service.
	Failed map[string]string
}

// Violation is one violation of a rule.
type Violation struct {
	At   time.Time
	Rule string
	Text string
}
