package rollout

import (
	"cmp"
	"slices"

	"roster/fsm/effect"
	"roster/fsm/placement"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// daemonRestarts lists the daemons that a wave restarts, with the other services and
// the sessions that are affected. It must run before the wave changes the
// simulated nodes.
func (s *simulation) daemonRestarts(moves []*v1.Move) []*v1.DaemonRestart {
	type at struct{ node, daemon string }
	touched, moved := map[at][]string{}, map[at][]string{}
	for _, m := range moves {
		n := s.node(m.GetNode())
		daemon, _ := node.ReplacedDaemon(node.Claim(n, m.GetService()))
		key := at{n.GetId(), daemon}
		moved[key] = append(moved[key], m.GetService())
		touched[key] = append(touched[key], effect.SessionsEndedBy(n, m.GetService(), m.GetAction())...)
	}
	var all []*v1.DaemonRestart
	for key, services := range touched {
		services = slices.DeleteFunc(services, func(service string) bool { return slices.Contains(moved[key], service) })
		if len(services) == 0 {
			continue
		}
		slices.Sort(services)
		r := &v1.DaemonRestart{Node: key.node, Daemon: key.daemon, Services: slices.Compact(services)}
		n := s.node(key.node)
		_, r.Overlap = node.ReplacedDaemon(node.Claim(n, r.GetServices()[0]))
		if sessions, counted := sessionsOf(n, r.GetServices()); counted {
			r.Sessions = new(sessions)
		}
		all = append(all, r)
	}
	slices.SortFunc(all, func(a, b *v1.DaemonRestart) int {
		return cmp.Or(placement.Compare(a.GetNode(), b.GetNode()), cmp.Compare(a.GetDaemon(), b.GetDaemon()))
	})
	return all
}

// sessionsOf returns the number of sessions of services on a node. counted is
// false if the agent counted none of them.
func sessionsOf(n *v1.Node, services []string) (sum uint32, counted bool) {
	for _, service := range services {
		if r := node.Report(n, service); r != nil && r.Sessions != nil {
			sum, counted = sum+r.GetSessions(), true
		}
	}
	return sum, counted
}
