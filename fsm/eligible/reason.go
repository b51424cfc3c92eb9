package eligible

import (
	"maps"
	"slices"

	"roster/fsm/location"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Reason is a condition that rules out a node.
type Reason struct {
	Code Code
	// The service that the condition is about; nil if it is about the whole node.
	Service *Service
	// Labels that are missing on the node or have other values, sorted.
	Labels []string
}

// Reasons returns all conditions that prevent the services from starting on the node, in
// the order in which [Rules.Start] checks them.
func (r *Rules) Reasons(a Ask) []Reason {
	var all []Reason
	add := func(code Code, s *Service) {
		reason := Reason{Code: code, Service: s}
		if where := conditions[code].where; where != nil {
			reason.Labels = missing(a.Node.Node, where(r, a, s))
		}
		all = append(all, reason)
	}
	for code := Yes + 1; code <= last; code++ {
		switch c := &conditions[code]; {
		case code < Drained && !slices.Contains(a.lasting(), code):
			continue
		case c.ofRecord != nil && c.ofRecord(a.Node.Node), c.ofNode != nil && c.ofNode(r, a):
			add(code, nil)
		case c.ofService != nil:
			for _, s := range a.services() {
				if c.ofService(r, a, s) {
					add(code, s)
				}
			}
		}
	}
	return all
}

// Explain returns the reason for a code that [Rules.Start] returned, with its arguments.
func (r *Rules) Explain(a Ask, code Code) *v1.Reason {
	all := r.Reasons(a)
	at := slices.IndexFunc(all, func(reason Reason) bool { return reason.Code == code })
	if at < 0 || code.IsNodeState() {
		return NodeReason(code, a.Node.Node)
	}
	c, s, args := &conditions[code], all[at].Service, []string{"node", a.Node.GetId()}
	if a.Pool != nil {
		args = append(args, "pool", a.Pool.GetName())
	}
	if s != nil {
		args = append(args, "service", s.GetName())
	}
	if c.where != nil {
		key := all[at].Labels[0]
		has, _ := location.Label(a.Node.Node, key)
		args = append(args, "label", key, "values", reasons.List(c.where(r, a, s)[key].GetValues()), "has", has)
	}
	if c.args != nil {
		args = append(args, c.args(r, a, s)...)
	}
	return reasons.New(c.reason, args...)
}

// IsNodeState reports whether a condition is about the state of the node, and so is the
// same for all pools and services.
func (c Code) IsNodeState() bool { return c >= Drained && c < FailsHere }

// missing lists the labels of a `where` that a node does not match.
func missing(n *v1.Node, where selector) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(where)), func(key string) bool {
		has, there := location.Label(n, key)
		return there && slices.Contains(where[key].GetValues(), has)
	})
}

// String returns the code as package reasons writes it, such as NODE_CORDONED.
func (c Code) String() string {
	if c > last {
		return "" // package placement defines further codes
	}
	return conditions[c].reason
}

// NodeReason returns the reason for a code about the state of a node. For other codes,
// use [Rules.Explain].
func NodeReason(code Code, n *v1.Node) *v1.Reason {
	if code == FrozenByHost {
		return node.BlockHostFreeze.Reason(n)
	}
	return reasons.New(code.String(), "node", n.GetId())
}

// Count returns one reason for each code, with the number of nodes that it rules out.
// The conditions that last longest come first. args are added to each reason.
func Count(counts map[Code]int, args ...string) []*v1.Reason {
	var all []*v1.Reason
	for c := Yes + 1; c <= last; c++ {
		if n := counts[c]; n > 0 {
			all = append(all, reasons.New(c.String(), append([]string{"count", reasons.Number(n)}, args...)...))
		}
	}
	return all
}
