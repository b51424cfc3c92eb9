package fsm

import (
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Assignments returns all assignments of a node, and which of the services are
// ready.
func Assignments(n *v1.Node) *v1.NodeAssignments {
	set := &v1.NodeAssignments{Node: n.GetId(), Generation: n.GetGeneration(), Index: n.GetAssignmentIndex(), Assignments: n.GetAssignments()}
	for _, a := range n.GetAssignments() {
		if node.CountsForFloor(n, a.GetService()) {
			set.Ready = append(set.Ready, a.GetService())
		}
	}
	return set
}

// Endpoints returns the endpoints of a node's assigned services with their
// current states. They are in the order of the assignments, then of the agent's
// claims. GetsClients is not set, since it depends on other nodes.
func Endpoints(n *v1.Node) []*v1.Endpoint {
	var endpoints []*v1.Endpoint
	for _, a := range n.GetAssignments() {
		state := endpointState(n, a)
		for _, e := range node.Claim(n, a.GetService()).GetEndpoints() {
			endpoints = append(endpoints, &v1.Endpoint{
				Service: a.GetService(), Node: n.GetId(), State: state, Verdict: node.Verdict(n, a.GetService()),
				Host: e.GetHost(), Port: e.GetPort(), Tls: e.GetTls(), Path: e.GetPath(), ProxyProtocol: e.GetProxyProtocol(),
			})
		}
	}
	return endpoints
}

func endpointState(n *v1.Node, a *v1.Assignment) v1.EndpointState {
	switch {
	case n.GetState() == v1.NodeState_NODE_STATE_DOWN:
		return v1.EndpointState_ENDPOINT_STATE_UNKNOWN
	case a.GetWanted() == v1.Wanted_WANTED_DRAINING:
		return v1.EndpointState_ENDPOINT_STATE_DRAINING
	case node.CountsForFloor(n, a.GetService()):
		return v1.EndpointState_ENDPOINT_STATE_READY
	}
	return v1.EndpointState_ENDPOINT_STATE_NOT_READY
}
