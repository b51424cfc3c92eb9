package eligible

import (
	"cmp"
	"maps"
	"time"

	"roster/fsm/poolsize"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Rules holds the conditions that a topology, mailboxes on local disks and freezes set
// for nodes.
type Rules struct {
	// Services that pools name. The index is the number of the service.
	Services []*Service
	// Pools in the order in which they were passed to New.
	Pools []*Pool
	// Numbers maps the name of a service to its number.
	Numbers map[string]int

	settings    map[string]*v1.Service // by name; only services that the topology configures
	hasAlwaysOn bool                   // the result of alwaysOn
	hasUsers    bool                   // a pool or a store has `users`
	groupings   map[string]v1.Grouping

	mailboxes     MailboxRule
	hasDeliveries bool // some MTA delivers on its own host

	senders health.Senders
	policy  *v1.Policy
	now     time.Time
	frozen  func(*v1.Node) bool
}

// Service is a service with the conditions that every node must meet to run it.
type Service struct {
	*v1.Service
	Number int
	// MailboxNodes are the nodes that have its mailboxes on their own disks.
	MailboxNodes []string
	// The stores that hold the service's mailboxes; empty if no agent names a store.
	stores  []string
	pools   []*Pool // the pools with the service
	lasting []Code  // conditions to check for a stand-in
}

// Pool is a pool with the conditions that its members must meet.
type Pool struct {
	*v1.Pool
	Services []*Service
	// Listed has the node ids from the pool's `nodes`; nil if the key is not set.
	Listed   map[string]bool
	Excluded map[string]bool
	stores   []string // the store for each service, by number; see chooseStores
	lasting  []Code   // conditions to check for a member
	// properties is the pool's `where` without the location, so that another region can
	// replace a lost one. A stand-in must match the properties of a pool with its service.
	properties selector
	// deliveries has stores by the name of a service; see findDeliveries.
	deliveries map[string][]string
}

// Node is a node with the facts from its record that the rules need for each service.
type Node struct {
	*v1.Node
	Runs  []bool // by number of a service: its agent can run the service
	Ready []bool // by number of a service: the service is wanted on the node, and it serves
	Fails []bool // by number of a service: the service is lost there, although the node is not down
	// blocked is the condition that prevents all services from starting on the node.
	blocked Code
	failed  bool // false if none of the conditions of Failed can hold
}

// New prepares the rules once, so that callers can ask about many nodes. frozen reports
// whether a freeze covers a node; nil means that none is frozen. New returns an error if
// an entry of `nodes` or `exclude` is malformed.
func New(top *v1.Topology, pools []*v1.Pool, nodes []*v1.Node, now time.Time, frozen func(*v1.Node) bool) (*Rules, error) {
	r := &Rules{Numbers: map[string]int{}, settings: map[string]*v1.Service{}, policy: top.GetPolicy(), now: now, frozen: frozen}
	for _, s := range top.GetServices() {
		r.settings[s.GetName()] = s
	}
	for _, msg := range pools {
		p := &Pool{Pool: msg, properties: Properties(msg.GetWhere())}
		for _, name := range msg.GetServices() {
			number, known := r.Numbers[name]
			if !known {
				number = len(r.Services)
				r.Numbers[name] = number
				s := cmp.Or(r.settings[name], &v1.Service{Name: name})
				r.Services = append(r.Services, &Service{Service: s, Number: number})
			}
			s := r.Services[number]
			p.Services, s.pools = append(p.Services, s), append(s.pools, p)
		}
		var err error
		if p.Listed, err = poolsize.IDs(msg, "nodes", msg.GetNodes()); err != nil {
			return nil, err
		}
		if p.Excluded, err = poolsize.IDs(msg, "exclude", msg.GetExclude()); err != nil {
			return nil, err
		}
		r.Pools = append(r.Pools, p)
	}
	r.hasAlwaysOn, r.senders, r.groupings = r.alwaysOn(nodes), health.SendersOf(top, nodes), health.Groupings(nodes)
	r.hasUsers = health.AsksForUsers(top) || len(r.groupings) > 0
	r.mailboxes = MailboxRuleOf(top, nodes)
	r.findMailboxes(nodes)
	r.findDeliveries(nodes)
	for _, p := range r.Pools {
		p.lasting = r.applicable(Ask{Pool: p})
		p.stores = r.chooseStores(p, nodes)
	}
	for _, s := range r.Services {
		s.lasting = r.applicable(Ask{Service: s})
	}
	return r, nil
}

// applicable returns the lasting conditions that can rule out a node for this question. The
// others are skipped to save time.
func (r *Rules) applicable(a Ask) []Code {
	var codes []Code
	for code := Yes + 1; code < Drained; code++ {
		if applies := conditions[code].applies; applies == nil || applies(r, a) {
			codes = append(codes, code)
		}
	}
	return codes
}

// Properties returns a `where` without its region, zone and id. The remaining labels
// describe what a node can do, not where it is.
func Properties(where map[string]*v1.LabelValues) map[string]*v1.LabelValues {
	properties := maps.Clone(where)
	for _, key := range []string{"region", "zone", "id"} {
		delete(properties, key)
	}
	return properties
}

// Nodes reads the records of nodes once, so that callers can ask many questions about
// them.
func (r *Rules) Nodes(nodes []*v1.Node) []Node {
	services := len(r.Services)
	flags := make([]bool, 3*services*len(nodes))
	out := make([]Node, len(nodes))
	guardsMailboxes := r.hasUsers || r.mailboxes.Applies() || r.hasDeliveries
	for i, msg := range nodes {
		f := flags[3*services*i : 3*services*(i+1)]
		n := &out[i]
		*n = Node{Node: msg, Runs: f[:services], Ready: f[services : 2*services], Fails: f[2*services:], blocked: OnNode(msg)}
		n.failed = len(msg.GetBackoffs()) > 0 || r.senders.Refused(msg) != nil || guardsMailboxes
		if i > 0 && msg.GetClaims() == nodes[i-1].GetClaims() { // simulations share equal claims
			n.Runs = out[i-1].Runs
		} else {
			for _, claim := range msg.GetClaims().GetServices() {
				if s, named := r.Numbers[claim.GetName()]; named {
					n.Runs[s] = true
				}
			}
		}
		if msg.GetState() == v1.NodeState_NODE_STATE_DOWN {
			continue
		}
		for _, a := range msg.GetAssignments() {
			s, named := r.Numbers[a.GetService()]
			if !named || a.GetWanted() != v1.Wanted_WANTED_SERVING {
				continue
			}
			n.Ready[s] = node.Serving(msg, a.GetService())
			n.Fails[s] = !n.Ready[s] && health.LostLive(msg, a, r.policy, r.now)
			n.failed = n.failed || n.Fails[s]
		}
	}
	return out
}
