package render

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// choice says at which endpoint a backend reaches one node.
type choice struct {
	from   *v1.BackendServer
	offers []offer
	chosen offer
	// obstacle says why the node does not use a better endpoint. It may be empty.
	obstacle string
}

// choose returns a choice for each node that has a safe endpoint, or one with a risk that the last file had.
// It notes the risks in the backend, and the endpoints to try in the config.
func (c *Config) choose(j judge, all []choice) []choice {
	kept := make(keptRisks)
	for _, node := range all {
		if was, has := node.listed(); has {
			for _, h := range was.hazards {
				kept[h.kind] = true
			}
		}
	}
	if j.o.last.ownHasSMTP { // the operator's config had that port, and the next start makes it safe
		kept[v1.RiskKind_RISK_KIND_AWAITS_START] = true
	}
	for i := range all {
		all[i].chosen = j.best(all[i].offers, kept)
	}
	if !j.can.own {
		c.wantHandshakes(j, all)
	}
	c.moveAfterTrials(j, all)
	if !j.can.anyHeader {
		all = j.b.stayPlain(all, kept)
		stayAlike(all, kept)
	}
	shareName(j, all)
	all = slices.DeleteFunc(all, func(node choice) bool { return !j.b.admit(node, kept) })
	if slices.ContainsFunc(all, func(node choice) bool { return node.chosen.GetsClients }) { // the others join after their start
		j.b.findings = slices.DeleteFunc(j.b.findings, func(f finding) bool { return f.leftOut && f.kind == v1.RiskKind_RISK_KIND_AWAITS_START })
	}
	return all
}

// listed returns the offer that the last file has.
func (n choice) listed() (_ offer, has bool) {
	i := slices.IndexFunc(n.offers, func(one offer) bool { return one.listed })
	if i < 0 {
		return offer{}, false
	}
	return n.offers[i], true
}

// wasServed reports whether the last file has the node.
func (n choice) wasServed() bool {
	_, has := n.listed()
	return has
}

// wantHandshakes asks for a trial of the TLS endpoints to which the balancer sends requests, or should.
func (c *Config) wantHandshakes(j judge, all []choice) {
	for _, node := range all {
		for _, one := range node.offers {
			isWanted := j.wantsTLS() || one.Address == node.chosen.Address
			if j.b.HTTP && one.TLS && one.GetsClients && isWanted {
				c.attempts = append(c.attempts, j.attemptAt(node.from, one))
			}
		}
	}
}

// moveAfterTrials keeps a node at its endpoint of the last file until the better one has worked. A firewall may
// block the new port. A node without clients may have all ports closed, so it follows those with clients.
func (c *Config) moveAfterTrials(j judge, all []choice) {
	anyWaits, works := false, make(map[beginning]bool)
	for i, node := range all {
		if !node.chosen.GetsClients {
			continue
		}
		was, has := node.listed()
		if has && !node.chosen.listed {
			c.attempts = append(c.attempts, j.attemptAt(node.from, node.chosen))
		}
		if has && !node.chosen.listed && !j.o.hasPassed(node.chosen.Address) {
			all[i].chosen, anyWaits = was, true
		}
		if all[i].obstacle = j.obstacleOf(node); all[i].obstacle != "" {
			anyWaits = true
		}
		works[all[i].chosen.beginning()] = true
	}
	for i, node := range all {
		was, has := node.listed()
		mayFollow := !anyWaits && works[node.chosen.beginning()]
		if has && !node.chosen.GetsClients && !mayFollow {
			all[i].chosen = was
		}
	}
}

// obstacleOf returns the failure of a trial at another endpoint than that of the last file, or "".
func (j judge) obstacleOf(node choice) string {
	for _, one := range node.offers {
		if failure := j.o.outcomes[one.Address].failure; failure != "" && !one.listed {
			return failure
		}
	}
	return ""
}

// beginning is how the connections to a server begin.
type beginning struct {
	header int
	tls    bool
}

func (s Server) beginning() beginning { return beginning{s.Proxy, s.TLS} }

// stayAlike is for a balancer that begins all connections of a backend in the same way. While nodes get better
// endpoints one by one, all of them stay at the old ones.
func stayAlike(all []choice, kept keptRisks) {
	differs := func(node choice) bool {
		_, refused := kept.refuses(node.chosen)
		return refused || node.chosen.beginning() != all[0].chosen.beginning()
	}
	first := slices.IndexFunc(all, func(node choice) bool { _, has := node.listed(); return has })
	if first < 0 || !slices.ContainsFunc(all, differs) {
		return
	}
	was, _ := all[first].listed()
	fits := func(one offer) bool {
		_, refused := kept.refuses(one)
		return !refused && one.beginning() == was.beginning()
	}
	for _, node := range all {
		if !slices.ContainsFunc(node.offers, fits) {
			return
		}
	}
	for i, node := range all {
		if !fits(node.chosen) {
			all[i].chosen = node.offers[slices.IndexFunc(node.offers, fits)]
		}
	}
}

// admit notes the risk of a choice, and reports whether the backend may use it.
func (b *Backend) admit(node choice, kept keptRisks) bool {
	h, refused := kept.refuses(node.chosen)
	if !refused && len(node.chosen.hazards) == 0 {
		return true
	}
	if !refused {
		h = node.chosen.hazards[0]
	}
	// An agent knows nothing for a moment after its start. That must not raise an alert.
	isOnlyDoubt := h.kind == v1.RiskKind_RISK_KIND_TRUST_UNKNOWN && (!refused || !node.chosen.Assigned)
	if !isOnlyDoubt {
		b.findings = append(b.findings, finding{hazard: h, leftOut: refused, nodes: []string{node.chosen.Node}, obstacle: node.obstacle})
	}
	return !refused
}

// attemptAt describes the trial of an offer.
func (j judge) attemptAt(s *v1.BackendServer, one offer) attempt {
	a := attempt{Server: one.Server, greets: j.b.Greeting != "", verifies: j.b.HTTP && one.TLS && !j.can.own}
	if a.verifies {
		a.names, a.selfSigned = reportedAt(s, one.endpoint)
	}
	return a
}
