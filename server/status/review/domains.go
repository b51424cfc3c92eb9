package review

import (
	"maps"
	"slices"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// mostDomains limits the failing domains that the peers of one role compare.
const mostDomains = 32

// roleOf returns the service of a daemon that is nearest to other people's servers, or "". Only daemons
// with the same role are compared: a node that passes its mail to a relay delivers to any dead domain.
func roleOf(n *v1.Node, d *v1.DaemonReport) string {
	for _, service := range []string{"smtp-outbound", "submission", "smtp-inbound"} {
		if node.Assignment(n, service) != nil && node.Claim(n, service).GetDaemon() == d.GetName() {
			return service
		}
	}
	return ""
}

// Domains has, by role and failing domain, a node that delivers there. That may be the zero value.
type Domains map[string]map[string]sender

// sender is the daemon of a node.
type sender struct {
	node, role string
	// relays means that it has a relay host.
	relays bool
}

func senderOf(n *v1.Node, d *v1.DaemonReport) sender {
	return sender{node: n.GetId(), role: roleOf(n, d), relays: d.GetSender().GetRelayHost() != ""}
}

// speaksFor reports whether a delivery by s shows that other should be able to deliver too.
func (s sender) speaksFor(other sender) bool {
	hasEasierWay := s.relays && !other.relays
	return s.node != other.node && !hasEasierWay
}

// FailingDomains collects what agents must know about the queues of their peers.
func FailingDomains(nodes []*v1.Node) Domains {
	all := Domains{}
	eachFlow(nodes, func(s sender, f *v1.MailFlow) {
		if all[s.role] == nil {
			all[s.role] = map[string]sender{}
		}
		for _, domain := range f.GetFailingDomains() {
			if len(all[s.role]) < mostDomains {
				all[s.role][domain] = sender{}
			}
		}
	})
	eachFlow(nodes, func(s sender, f *v1.MailFlow) {
		for _, domain := range f.GetDeliveredDomains() {
			peer, fails := all[s.role][domain]
			isBetter := peer.node == "" || !peer.speaksFor(s)
			if fails && isBetter {
				all[s.role][domain] = s
			}
		}
	})
	return all
}

func eachFlow(nodes []*v1.Node, visit func(s sender, f *v1.MailFlow)) {
	for _, n := range nodes {
		for _, d := range n.GetDaemons() {
			if d.GetFlow() == nil || !node.Live(n) {
				continue
			}
			if s := senderOf(n, d); s.role != "" {
				visit(s, d.GetFlow())
			}
		}
	}
}

// For returns the value of HeartbeatAck.failing_domains.
func (all Domains) For(n *v1.Node) (list []*v1.FailingDomain) {
	for _, d := range n.GetDaemons() {
		own := senderOf(n, d)
		peers := all[own.role]
		for _, domain := range slices.Sorted(maps.Keys(peers)) {
			one := &v1.FailingDomain{Daemon: d.GetName(), Domain: domain}
			if peers[domain].speaksFor(own) {
				one.DeliveredBy = peers[domain].node
			}
			list = append(list, one)
		}
	}
	return list
}
