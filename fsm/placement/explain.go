package placement

import (
	"errors"
	"fmt"
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/topology"
	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Errors of Explain.
var (
	ErrUnknownService = errors.New("no such service")
	ErrUnknownNode    = errors.New("no such node")
)

// Explain returns why a service is or is not on a node, and why the node is not a member
// of each other pool with the service.
//
// To find the reason, it chooses the members again with the node in the pool. The reason
// is the first part of the cost that gets worse.
func Explain(v View, service, id string) (*v1.ExplainResponse, error) {
	n := slice.Find(v.Nodes, (*v1.Node).GetId, id)
	if n == nil {
		return nil, fmt.Errorf("%w: %s; `roster node list` shows all nodes", ErrUnknownNode, id)
	}
	services := topology.Placed(v.Topology)
	if !slices.Contains(services, service) && node.Assignment(n, service) == nil && node.Claim(n, service) == nil {
		return nil, fmt.Errorf("%w: %s; the topology has %s", ErrUnknownService, service, english.Some(services, 32))
	}
	c, err := newCluster(v)
	if err != nil {
		return nil, err
	}
	x := &explainer{c.chooseMembers(), slices.IndexFunc(c.nodes, func(n nodeFacts) bool { return n.GetId() == id })}
	target := x.withStandIns()
	r := &v1.ExplainResponse{Present: presentState(n, service)}
	if pool := target.Wanted(v.Topology)[id][service]; pool != "" {
		r.Wanted, r.Pool = true, pool
		at := slices.IndexFunc(target.Slots, func(s *v1.Slot) bool { return s.GetNode() == id && s.GetPool() == pool })
		r.Reason = reasons.With(reasons.New(reasons.NodeIsMember, "node", id, "pool", pool), target.Slots[at].GetReason())
	}
	for _, l := range target.StandIns {
		if l.GetNode() == id && l.GetService() == service {
			r.Wanted, r.Pool, r.StandIn, r.Reason = true, l.GetPool(), true, l.GetReason()
		}
	}
	for _, k := range x.fileOrder {
		if slices.Contains(x.pools[k].GetServices(), service) && !x.hasSlot(x.node, k) {
			r.Alternatives = append(r.Alternatives, &v1.Alternative{Pool: x.pools[k].GetName(), Reason: x.notMember(k)})
		}
	}
	if !r.GetWanted() {
		r.Reason = x.unwanted(target, service, r.GetAlternatives())
	}
	return r, nil
}

// unwanted returns why the node should not run a service.
func (x *explainer) unwanted(target *Target, service string, alternatives []*v1.Alternative) *v1.Reason {
	s, named := x.numbers[service]
	node := x.nodes[x.node].GetId()
	switch {
	case !named:
		return reasons.New(reasons.NoPoolHasService, "service", service)
	case len(alternatives) == 1:
		return reasons.With(reasons.New(reasons.NodeIsNoMember, "node", node, "pool", alternatives[0].GetPool()), alternatives[0].GetReason())
	}
	reason := reasons.New(reasons.NodeInNoPool, "node", node, "service", service)
	for _, short := range target.Shortages {
		if short.GetService() != service {
			continue
		}
		ask := eligible.Ask{Node: x.nodes[x.node].host, Service: x.services[s]}
		if b := x.rules.Start(ask); b != eligible.Yes {
			return reasons.With(reason, x.rules.Explain(ask, b))
		}
	}
	return reasons.With(reason, reasons.New(reasons.FloorIsMet, "service", service))
}

// presentState returns the present state of a service on a node, from the node's record.
func presentState(n *v1.Node, service string) *v1.Reason {
	a, report := node.Assignment(n, service), node.Report(n, service)
	args := []string{"service", service, "node", n.GetId()}
	if a != nil {
		args = append(args, "wanted", enum.Word(a.GetWanted()), "pool", a.GetPool(), "stand_in", reasons.Flag(a.GetStandIn()))
		if a.GetChangeTime() != nil {
			args = append(args, "since", reasons.Time(a.GetChangeTime().AsTime()))
		}
	}
	if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
		return reasons.With(reasons.New(reasons.ServiceOnNode, args...), reasons.New(reasons.NodeDown, "node", n.GetId()))
	}
	if report != nil {
		word := health.Of(n, service).Word()
		hasFailed := report.GetState() == v1.ServiceState_SERVICE_STATE_FAILING
		args = append(args, "state", enum.Word(report.GetState()),
			"sick", reasons.Flag(word == reasons.WordSick), "stopped", reasons.Flag(hasFailed && word != reasons.WordSick))
	}
	return reasons.With(reasons.New(reasons.ServiceOnNode, args...), diagnosis.QuoteDetail(report))
}
