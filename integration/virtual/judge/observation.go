package judge

import "time"

// Observation is an observation of the cluster at one moment.
type Observation struct {
	// Leader is true if a member leads and reaches a majority.
	Leader bool
	// Leads is the name of that member.
	Leads string
	// RepairAllowed is true if repair is automatic, nothing is frozen, and the cluster is not in
	// safe mode.
	RepairAllowed bool
	SafeMode      bool
	// NeedsApproval is true if the policy asks for the approval of all moves.
	NeedsApproval bool
	// Epoch changes with each restore.
	Epoch uint64
	// Canary is true while a rollout is in its canary phase.
	Canary bool
	// Faults is true while a step keeps a fault going.
	Faults bool
	// Sure counts, by service, the nodes that answer and have a good connection, so
	// that the cluster must know of them.
	Sure map[string]int
	// Eligible has the nodes that could take a service, by service.
	Eligible map[string][]string
	// Starting is true for each service of which a start is in progress.
	Starting map[string]bool
	// Failed has the stated reason of a start that failed, by service.
	Failed map[string]string

	// Frozen is true if a freeze covers all of imap.
	Frozen bool

	Users       []User
	Hosts       map[string]Host
	Attempts    []Attempt
	Pools       []Pool
	Maintenance Maintenance
}

// Host is what a mail host does.
type Host struct {
	Store string
	// Registered is true if the cluster has a record of it.
	Registered bool
	// Heard is true if its agent runs and reaches the members.
	Heard bool
	// MissesMember is true if packets to some member are dropped. Its agent may still wait for that one.
	MissesMember bool
	// Down is true if the cluster has marked it down.
	Down bool
	// Unconfirmed is true if the cluster does not know yet what it serves, as after a restore.
	Unconfirmed bool
	// Healthy is true if the host has no fault.
	Healthy  bool
	Observes bool
	Cordoned bool
	// Claim names its odd claim, if it has one.
	Claim string
	Drain Drainer
	// Outage is true while it is away, if the operator has accepted that its users have no other node.
	Outage bool
	// Granted is true from the grant of a maintenance until the node is undrained.
	Granted bool
	// Work is true while an operator's command runs on it. TakenOver is true if another user has
	// resumed the maintenance meanwhile.
	Work, TakenOver bool
	// Off is true while it has no power since the end of such a command.
	Off      bool
	Move     Move
	Dovecot  Dovecot
	Services map[string]Instance
}

// Move is the current move of a host's queue, or the last one.
type Move struct {
	ID          uint64
	Service, To string
	Running     bool
	// Failure says why it has failed. It is empty if only messages stay whose receipts were on a replaced host.
	Failure string
}

// Instance is one service on one host.
type Instance struct {
	State State
	Wants Want
	Pool  string
	// Told is true if the last probe or check has told the agent of a failure.
	Told bool
	// WasTold is true if a check has failed since the last observation.
	WasTold bool
	// NeverPassed is true if it has a check that has never passed.
	NeverPassed bool
	// WrongCheck is true if its check fails although its users can work.
	WrongCheck bool
	// Hangs is true if it accepts connections and does not greet.
	Hangs bool
	// Flaps is true while it must stay sick because its check has failed again and again.
	Flaps bool
	// Standby is true for a task that could work, and is switched off.
	Standby bool
	// Expired is true if clients that check its certificate fail. State is what the others find.
	Expired bool
	// MayNotSend is true if its agent was told that PTR or SPF is missing.
	MayNotSend bool
}

// State is what a new client of a service finds on a host.
type State string

// States.
const (
	Works State = "works"
	// Sick accepts clients, and they fail.
	Sick State = "sick"
	// Refused is closed by the gate, because its agent takes it for sick.
	Refused State = "refused"
	// Closed was drained or stopped by Roster, or is not assigned.
	Closed State = "closed"
	// Dead has worked since it was assigned, and now refuses connections.
	Dead State = "dead"
	// NeverWorked has not answered since it was assigned.
	NeverWorked State = "never-worked"
	// Silent should serve, and its host is off or frozen.
	Silent State = "silent"
)

// Path is a way in which clients find a node.
type Path string

// Paths.
const (
	// Gate is a balancer that only tests the ports.
	Gate Path = "gate"
	// Agent is a balancer that only asks the agents.
	Agent Path = "agent"
	DNS   Path = "dns"
	// HAProxy and Nginx run the rendered files.
	HAProxy Path = "haproxy"
	Nginx   Path = "nginx"
	// List is a program that follows the ready endpoints.
	List Path = "list"
)

// Client is one kind of client.
type Client struct {
	// Store is empty for a service that needs none.
	Service, Store string
	Path           Path
	// Region is set for a client that resolves the name of a region.
	Region string
}

// Attempt is one attempt of a client.
type Attempt struct {
	Client
	// Targets are the nodes among which the path chooses. Picked is its choice, or empty.
	Targets []string
	Picked  string
	// NoName is true if the zone or the file lacks the name that the client uses.
	NoName bool
}

// Pool is a pool of the topology in force.
type Pool struct {
	Name     string
	Services []string
	// Shared is true if its nodes may be in other pools too.
	Shared bool
	// Size is its count, or the size in force with `scale`. Otherwise it is 0.
	Size int
	// Max is 0 unless it has `scale`. Needed is then the number of nodes for its real load.
	Max, Needed int
}

// Maintenance is the current maintenance, or the last one.
type Maintenance struct {
	ID     uint64
	Active bool
	// Failure is the code of the reason for which a node failed, unless its command failed.
	Failure string
	// TooSlow is true if that is a deadline, which the operator may have set too short.
	TooSlow bool
	// Away has the nodes whose work was granted, and Back those that count as back from it.
	Away, Back []string
	Done       []string
}

// Status is what a member answered.
type Status struct {
	// Asked is when the question was sent.
	Asked time.Time
	// Fine is "ok" or "planned-work" if status says that nothing has failed. Otherwise it is empty.
	Fine string
	// Settled and RolloutDone are as in status.
	Settled, RolloutDone bool
	// Waiting has the starts that wait for an approval.
	Waiting []Start
	// Short has the pools and services that lack nodes.
	Short []string
	// StandIns has the services that have a stand-in.
	StandIns []string
	// Floors has the floors in force.
	Floors map[string]int
	// Text has the sentences, for people.
	Text string
}

// Start is the start of a service on a node.
type Start struct{ Node, Service string }

// works reports whether a node works for a client.
func (o *Observation) works(c Client, node string) bool {
	h := o.Hosts[node]
	return h.Services[c.Service].State == Works && h.serves(c)
}

// serves reports whether a host has the mailboxes of a client.
func (h Host) serves(c Client) bool { return c.Store == "" || h.Store == c.Store }

// Works reports whether the client got a node that works.
func (o *Observation) Works(a Attempt) bool { return o.works(a.Client, a.Picked) }

// Failing returns the share of such clients that fail, if all targets had the same weight.
func (o *Observation) Failing(a Attempt) float64 {
	good := 0
	for _, node := range a.Targets {
		if o.works(a.Client, node) {
			good++
		}
	}
	return 1 - float64(good)/float64(max(1, len(a.Targets)))
}

// ready reports whether a node works for a client, and the cluster must know that.
func (o *Observation) ready(c Client, node string) bool {
	h := o.Hosts[node]
	i := h.Services[c.Service]
	return o.works(c, node) && h.Heard && i.Wants == Serving && !i.Told && !i.WrongCheck
}

// count returns how many nodes are ready for a client, and how many others should be. A start that
// never worked counts for neither, and nor does an observer that no pool has taken.
func (o *Observation) count(c Client) (ready, others int) {
	for node, h := range o.Hosts {
		switch i := h.Services[c.Service]; {
		case h.Observes && i.Pool == "":
		case o.ready(c, node):
			ready++
		case h.serves(c) && i.Wants == Serving && i.State != NeverWorked:
			others++
		}
	}
	return ready, others
}

// working returns how many nodes of a pool work.
func (o *Observation) working(p Pool) int { return len(o.workers(p)) }

func (o *Observation) workers(p Pool) (nodes []string) {
	for node, h := range o.Hosts {
		if i := h.Services[p.Services[0]]; i.State == Works && i.Pool == p.Name {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
