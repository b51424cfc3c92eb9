package judge

// No agent goes back to an older set, or acts on one.

type setState struct {
	sets map[string][]Fact // by node
	held map[string][]Fact // by node, oldest version first
}

func (c *checker) holds(f Fact) {
	held := c.held[f.Node]
	if len(held) > 0 && f.Version.before(held[len(held)-1].Version) {
		c.breaks(RuleSets, "goes-back", "%s held %v and holds %v", f.Node, held[len(held)-1].Version, f.Version)
		return
	}
	c.held[f.Node] = append(held, f)
}

// acts judges an action of an agent. It must be asked for by the set that the agent had
// before this moment, or by a newer one.
func (c *checker) acts(f Fact) {
	c.tally.Cases[RuleSets]++
	var least Version
	for _, h := range c.held[f.Node] {
		if h.At.Before(f.At) {
			least = h.Version
		}
	}
	for _, s := range c.sets[f.Node] {
		// An agent drains a service before it stops it, even if its set does not ask
		// for a drain.
		asked := s.Wants[f.Service] == f.Verb.asks() || f.Verb == Drain && s.Wants[f.Service] != Serving
		if !s.Version.before(least) && asked {
			return
		}
	}
	c.breaks(RuleSets, "acts-on-older", "%s does %s %s; no set from %v on asks for it", f.Node, f.Verb, f.Service, least)
}

func (c *checker) wiped(f Fact) {
	delete(c.held, f.Node)
	c.replaced, c.hadAnotherHost[f.Node] = append(c.replaced, f.Node), true
}
