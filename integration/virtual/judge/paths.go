package judge

import "slices"

// All paths name the same nodes that work, once the news has arrived. The list of endpoints is the reference.

func (c *checker) paths() {
	for _, a := range c.look.Attempts {
		list, tried := c.look.attempt(Client{Service: a.Service, Store: a.Store, Path: List})
		keepsItsName := a.Path == DNS && len(list.Targets) == 0 // a name is never empty
		if !tried || a.Region != "" || keepsItsName {
			continue
		}
		for _, node := range c.look.peers(a.Client) {
			if c.look.offers(a.Client, node) && slices.Contains(list.Targets, node) != slices.Contains(a.Targets, node) {
				c.pathDiffers(a, list, node)
			}
		}
	}
}

func (c *checker) pathDiffers(a, list Attempt, node string) {
	type differs clientOn
	key, h := differs{a.Client, node}, c.look.Hosts[node]
	if !c.excused(
		ground{Notice, c.since(key)},
		c.unheard(node),
		c.members(),
		c.recentFault(node),
		c.while(ProxyHeader, key, h.Claim == "proxy" || a.Path == Nginx && c.claims("proxy") > 1),
		c.lacksHeader(a.Client),
		c.while(Unheard, key, c.guesses(list)),
		c.while(OperatorHolds, key, h.Observes && a.Path == Gate),
		c.while(Untested, key, h.Services[a.Service].AwaitsTest && a.Path == Gate && slices.Contains(a.Targets, node)),
		c.given(FaultyHost, a.Path == Gate && c.relapses[Start{node, a.Service}].ever > 2 && slices.Contains(a.Targets, node)), // open until it fails again
		c.oldSchema.only(a.NoName),
	) {
		c.breaks(RuleClients, "paths-differ/"+string(a.Path), "%s gets %s, and the list has %s", a.Client, c.look.Describe(a), c.look.Describe(list))
	}
}

// guesses reports whether no node is known to work, and a path without a check of its own has chosen a
// silent one. A path with a check may know better.
func (c *checker) guesses(a Attempt) bool {
	silent := func(node string) bool { return !c.look.Hosts[node].Heard }
	return c.look.count(a.Client).ready == 0 && slices.ContainsFunc(a.Targets, silent)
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
