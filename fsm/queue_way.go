package fsm

import (
	"slices"

	"roster/fsm/schema"
	"roster/internal/node"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// smtpServices are the services that take mail, the best target of a queue first. Apply
// depends on this list, so it must not follow internal/mail/service.
var smtpServices = []string{"smtp-outbound", "smtp-inbound", "submission"}

// queueWay is where a node takes the queue of another node. It has a daemon or a port; see
// v1.QueueMove.
type queueWay struct {
	host, daemon string
	port         uint32
	// fallback is the SMTP port beside a daemon. Only schemas 4 and 5 store one.
	fallback *v1.Endpoint
}

// wayOfQueue returns the way for the queue of a daemon to another node, or why there is none.
// rules is the schema of the order.
func wayOfQueue(rules uint32, topology *v1.Topology, from *v1.Node, daemon string, to *v1.Node) (queueWay, string) {
	const outbound = "smtp-outbound"
	// Where the topology does not say who sends, every mail server does.
	placed := slices.ContainsFunc(topology.GetPools(), func(p *v1.Pool) bool { return slices.Contains(p.GetServices(), outbound) })
	switch {
	case from.GetId() == to.GetId():
		return queueWay{}, "same"
	case to.GetSettings().GetDrain() != nil || node.RunningQueueMove(to) != nil:
		return queueWay{}, "drains"
	case placed && !node.CountsForFloor(to, outbound):
		return queueWay{}, "sends"
	}
	endpoints := smtpEndpoints(to)
	if rules >= schema.Third {
		endpoints = reachedFrom(from, to, endpoints)
		if way := agentWay(from, daemon, to, endpoints); way.daemon != "" && way.host != "" {
			if rules == schema.Fourth || rules == schema.Fifth {
				way.fallback = firstPlain(endpoints)
			}
			return way, ""
		}
	}
	if e := firstPlain(endpoints); e != nil {
		return queueWay{host: e.GetHost(), port: e.GetPort()}, ""
	}
	return queueWay{}, "port"
}

// firstPlain returns the first endpoint without implicit TLS and without a PROXY header, or nil.
func firstPlain(endpoints []*v1.Endpoint) *v1.Endpoint {
	for _, e := range endpoints {
		if e.GetTls() != v1.Tls_TLS_IMPLICIT && e.GetProxyProtocol() == v1.ProxyProtocol_PROXY_PROTOCOL_UNSPECIFIED {
			return e
		}
	}
	return nil
}

// smtpEndpoints returns the endpoints of the ready services of a node that take mail.
func smtpEndpoints(n *v1.Node) (all []*v1.Endpoint) {
	for _, service := range smtpServices {
		if node.CountsForFloor(n, service) {
			all = append(all, node.Claim(n, service).GetEndpoints()...)
		}
	}
	return all
}

// reachedFrom returns those endpoints of a node at which another node would not reach itself.
// Loopback addresses count only for nodes on one host, and come last.
func reachedFrom(from, to *v1.Node, endpoints []*v1.Endpoint) []*v1.Endpoint {
	var remote, local []*v1.Endpoint
	for _, e := range endpoints {
		switch {
		case hasEndpoint(from, e):
		case !hostport.IsLoopbackHost(e.GetHost()):
			remote = append(remote, e)
		case from.GetAddress() == to.GetAddress():
			local = append(local, e)
		}
	}
	return append(remote, local...)
}

func hasEndpoint(n *v1.Node, e *v1.Endpoint) bool {
	return slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
		return slices.ContainsFunc(c.GetEndpoints(), func(own *v1.Endpoint) bool { return own.GetHost() == e.GetHost() && own.GetPort() == e.GetPort() })
	})
}

// agentWay returns the way from agent to agent. It has no daemon if one of them cannot use it, and
// no host if the target has no address.
func agentWay(from *v1.Node, daemon string, to *v1.Node, endpoints []*v1.Endpoint) (way queueWay) {
	if node.Daemon(from, daemon).GetHandover() == nil || node.Observes(to) {
		return way
	}
	// A daemon with a service of the source's daemon is most likely to have its settings.
	var alike, others []string
	for _, service := range smtpServices {
		name := node.Claim(to, service).GetDaemon()
		switch {
		case !node.CountsForFloor(to, service) || node.Daemon(to, name).GetHandover() == nil:
		case node.Claim(from, service).GetDaemon() == daemon:
			alike = append(alike, name)
		default:
			others = append(others, name)
		}
	}
	if names := append(alike, others...); len(names) > 0 {
		way.daemon = names[0]
	}
	if len(endpoints) > 0 {
		way.host = endpoints[0].GetHost()
	} else if !hostport.IsLoopbackHost(to.GetAddress()) || from.GetAddress() == to.GetAddress() {
		way.host = to.GetAddress()
	}
	return way
}

// sameStore reports whether all mailboxes of two nodes are in one shared store.
func sameStore(a, b *v1.Node) bool {
	stores := func(n *v1.Node) (names []string) {
		for _, c := range n.GetClaims().GetServices() {
			if c.GetStorage() != "" && !slices.Contains(names, c.GetStorage()) {
				names = append(names, c.GetStorage())
			}
		}
		return names
	}
	names := stores(a)
	return len(names) == 1 && names[0] != "local" && slices.Equal(names, stores(b))
}
