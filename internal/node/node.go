// Package node has the rules about a node's record that Apply uses: its parts, whether a service counts
// for a floor, when a slot is gone, and what is left after a drain. The package is frozen: a change of its
// results needs a schema.
//
// Rules that may change build on it. They are in package health. A rule belongs here only if Apply needs it.
//
// The package is pure, and must not know grades, floors or who asks. It changes no message. Begin
// reading at [CountsForFloor].
package node

import (
	"slices"

	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// Local is the store name for mailboxes on a node's own disk.
const Local = "local"

// Outbound is the service that sends mail to other servers.
const Outbound = "smtp-outbound"

// Assignment returns a node's assignment of a service, or nil.
func Assignment(n *v1.Node, service string) *v1.Assignment {
	for _, a := range n.GetAssignments() {
		if a.GetService() == service {
			return a
		}
	}
	return nil
}

// Report returns a node's last report about a service, or nil.
func Report(n *v1.Node, service string) *v1.ServiceReport {
	for _, r := range n.GetReports() {
		if r.GetService() == service {
			return r
		}
	}
	return nil
}

// Claim returns a node's claim for a service, or nil.
func Claim(n *v1.Node, service string) *v1.ServiceClaim {
	for _, c := range n.GetClaims().GetServices() {
		if c.GetName() == service {
			return c
		}
	}
	return nil
}

// SetGeneration returns the generation of the set that a node's agent gets.
func SetGeneration(n *v1.Node) uint64 { return n.GetGeneration() - n.GetSettingsChanges() }

// AgentLags reports whether a node's agent has not reported its newest set yet.
func AgentLags(n *v1.Node) bool {
	return n.GetReportedGeneration()+n.GetSettingsChanges() < n.GetGeneration()
}

// Live reports whether a node is up or suspect, so that its last reports still count.
func Live(n *v1.Node) bool {
	return n.GetState() == v1.NodeState_NODE_STATE_UP || n.GetState() == v1.NodeState_NODE_STATE_SUSPECT
}

// Observes reports whether the agent of a node only observes and changes nothing.
func Observes(n *v1.Node) bool { return n.GetMode() == v1.AgentMode_AGENT_MODE_OBSERVE }

// Store returns the store from which a node serves a service: [Local], or the name of a
// store that other nodes reach too. It is empty if the agent does not report one.
func Store(n *v1.Node, service string) string {
	if store := Claim(n, service).GetStorage(); store != "" {
		return store
	}
	if slices.Contains(n.GetLocalData(), service) {
		return Local
	}
	return ""
}

// StoreKey returns a name for a store of a node that no other store of the cluster has.
func StoreKey(id, store string) string {
	if store == Local {
		return Local + "/" + id
	}
	return store
}

// Relays reports whether a service queues mail, and is bound to no store.
func Relays(n *v1.Node, service string) bool {
	claim := Claim(n, service)
	return claim.GetLocalQueue() && claim.GetStorage() == ""
}

// Daemon returns the report on a daemon, or nil.
func Daemon(n *v1.Node, name string) *v1.DaemonReport {
	for _, d := range n.GetDaemons() {
		if d.GetName() == name {
			return d
		}
	}
	return nil
}

// OutOfDNS reports whether the zone has a name for a service, and no address for it on a node: no
// balancer is in front, and each endpoint needs a PROXY header or lacks an IP address. Such a node
// cannot replace one that is published.
func OutOfDNS(d *v1.Dns, n *v1.Node, service string) bool {
	if !hasName(d, service) || len(d.GetBalancers()[n.GetRegion()].GetValues()) > 0 {
		return false
	}
	endpoints := Claim(n, service).GetEndpoints()
	return len(endpoints) > 0 && !slices.ContainsFunc(endpoints, func(e *v1.Endpoint) bool {
		_, ok := naming.Published(e.GetHost())
		return ok && e.GetProxyProtocol() == v1.ProxyProtocol_PROXY_PROTOCOL_UNSPECIFIED
	})
}

// InDNS reports whether the zone can lead clients to a service on a node.
func InDNS(d *v1.Dns, n *v1.Node, service string) bool {
	return hasName(d, service) && len(Claim(n, service).GetEndpoints()) > 0 && !OutOfDNS(d, n, service)
}

// Sender returns how a node appears to receivers, or nil if its agent does not say.
func Sender(n *v1.Node) *v1.Sender {
	for _, d := range n.GetDaemons() {
		if d.GetSender() != nil {
			return d.GetSender()
		}
	}
	return nil
}

// Users returns the report on the users of a node, or nil.
func Users(n *v1.Node) *v1.UserReport {
	for _, d := range n.GetDaemons() {
		if d.GetUsers() != nil && n.GetRenamedTo() == "" {
			return d.GetUsers()
		}
	}
	return nil
}

// HasUsers reports whether a service belongs to the daemon of that report.
func HasUsers(n *v1.Node, service string) bool {
	return Daemon(n, Claim(n, service).GetDaemon()).GetUsers() != nil
}

func hasName(d *v1.Dns, service string) bool {
	return d != nil && (len(d.GetServices()) == 0 || slices.Contains(d.GetServices(), service))
}

// BuiltinLabels are the labels that rules read even if the topology does not name them.
var BuiltinLabels = []string{"region", "zone"}
