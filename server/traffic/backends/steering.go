package backends

import (
	"maps"
	"time"

	"roster/fsm"
	"roster/fsm/whatif"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
)

// Percents has the percent to which evening out sessions lowers a weight. The key is a node and a service.
type Percents map[[2]string]uint32

// steering is what the leader last said. It counts before until.
type steering struct {
	percents Percents
	until    time.Time
}

// Steer stores the weights of the services whose sessions are being evened out.
func (s *Source) Steer(all []*peerv1.NodeSteering, until time.Time) {
	next := &steering{percents: make(Percents, len(all)), until: until}
	for _, one := range all {
		next.percents[[2]string{one.GetNode(), one.GetService()}] = one.GetPercent()
	}
	s.steering.Store(next)
}

// Steering returns the weights of the last call of Steer, unless they are too old. Callers must not change them.
func (s *Source) Steering() Percents {
	if last := s.steering.Load(); last != nil && time.Now().Before(last.until) {
		return last.percents
	}
	return nil
}

// Equal reports whether both have the same weights.
func (p Percents) Equal(other Percents) bool { return maps.Equal(p, other) }

// lower puts the weights into an answer of the rule.
func (p Percents) lower(answer *v1.Traffic, rule *whatif.Traffic, state *fsm.State) {
	for _, b := range answer.GetBackends() {
		for _, server := range b.GetServers() {
			if percent, has := p[[2]string{server.GetNode(), b.GetService()}]; has {
				rule.SetWeights(server, state.Node(server.GetNode()), b.GetService(), percent)
			}
		}
	}
}
