package judge

import "time"

// faultState has the times of the world's faults. A fault excuses only what its host takes part in.
type faultState struct {
	// faultAt is when a fault of each host last began or ended. showsAt is when a check can show that.
	faultAt, showsAt map[string]time.Time
	// heardAt is when each agent last reached the members.
	heardAt map[string]time.Time
	// membersAt is when the members last had a fault, and leaderlessAt when they last had no leader.
	membersAt, leaderlessAt time.Time
	// wrongClock and oldSchema are the grounds that concern the whole cluster.
	wrongClock, oldSchema ground
}

func (c *checker) disturbed(f Fact) {
	if f.Node == "" {
		c.membersAt = f.At
		return
	}
	c.faultAt[f.Node] = f.At
	c.showsAt[f.Node] = later(c.showsAt[f.Node], f.At.Add(f.Unnoticed))
}

// noteFaults takes the faults that last from an observation.
func (c *checker) noteFaults() {
	if !c.look.Leader || c.before.Leader && c.look.Leads != c.before.Leads {
		c.leaderlessAt = c.now
	}
	c.wrongClock = c.while(WrongClock, nil, c.look.WrongClock)
	c.oldSchema = c.while(OldSchema, nil, c.look.OldSchema)
	for node, h := range c.look.Hosts {
		if h.Heard {
			c.heardAt[node] = c.now
		}
		c.unheard(node)
		c.faulty(node)
	}
}

func (c *checker) members() ground {
	if g := (ground{NoLeader, c.leaderlessAt}); c.holdsNow(g) {
		return g
	}
	return ground{MemberFault, c.membersAt}
}

func (c *checker) unheard(node string) ground {
	h, known := c.look.Hosts[node]
	return c.while(Unheard, node, known && !h.Heard)
}

func (c *checker) faulty(node string) ground {
	h, known := c.look.Hosts[node]
	return c.while(FaultyHost, node, known && h.Faulty)
}

func (c *checker) recentFault(nodes ...string) ground {
	g := ground{excuse: RecentFault}
	for _, node := range nodes {
		g.from = later(g.from, c.showsAt[node])
	}
	return g
}

// timeToNotice returns the grounds for which the cluster may not have reacted yet to a harm that
// began at a time. The harm comes from a service on some of these nodes.
func (c *checker) timeToNotice(began time.Time, service string, nodes ...string) []ground {
	grounds := []ground{{Notice, began}}
	for _, node := range nodes {
		h := c.look.Hosts[node]
		i, changed := h.Services[service], later(began, c.faultAt[node])
		grounds = append(grounds,
			ground{Notice, changed},
			ground{Silence, c.heardAt[node]}.only(!h.Heard),
			ground{HungDaemon, later(changed, h.AgentStarted)}.only(i.Hangs),
			ground{HungStore, later(changed, h.AgentStarted)}.only(i.StoreHangs),
			ground{RealClients, changed}.only(i.OnlyClientsShow),
		)
	}
	return grounds
}
