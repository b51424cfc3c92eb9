package judge

import "slices"

// All paths name the same nodes, once the news has arrived. The list of endpoints is the reference.

// paths judges whether a path differs from the list for longer than news may take.
func (c *checker) paths() {
	type differs struct {
		Client
		node   string
		listed bool
	}
	for _, a := range c.look.Attempts {
		list, tried := c.last[Client{a.Service, a.Store, List, ""}]
		direct := func(node string) bool { return c.look.Hosts[node].Claim != "proxy" }
		if !tried || a.Region != "" || a.NoName && c.h.OldSchema || !c.calm() || a.Path == DNS && !slices.ContainsFunc(list.Targets, direct) { // a name is never empty
			continue
		}
		for node, h := range c.look.Hosts {
			listed := slices.Contains(list.Targets, node)
			if listed == slices.Contains(a.Targets, node) || mayDiffer(h, a.Client) || a.Path == Nginx && c.claims("proxy") > 1 { // nginx follows the majority
				continue
			}
			if c.lasted(differs{a.Client, node, listed}) > arrives {
				c.breaks(RuleClients, "paths-differ/"+string(a.Path), "%s gets %s, and the list has %s",
					a.Client, c.look.Describe(a), c.look.Describe(list))
			}
		}
	}
}

// claims counts the hosts with an odd claim.
func (c *checker) claims(claim string) (count int) {
	for _, h := range c.look.Hosts {
		if h.Claim == claim {
			count++
		}
	}
	return count
}

// mayDiffer reports whether the manual lets a path treat a host differently than the list does.
func mayDiffer(h Host, c Client) bool {
	i := h.Services[c.Service]
	ownCheck := c.Path == Gate || c.Path == HAProxy || c.Path == Nginx
	switch {
	case !h.Heard, !h.serves(c), h.Claim == "proxy":
		return true
	case c.Path == Gate && (h.Observes || i.Wants != Serving): // it closes only after drain_delay
		return true
	}
	return ownCheck && (i.State == Silent || i.Hangs) // a hung daemon fails the balancer's own check
}
