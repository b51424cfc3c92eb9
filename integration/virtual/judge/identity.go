package judge

import "slices"

// An expired certificate is not OK, and gets no clients while another node has a valid one. If all
// have expired, none closes. A node that receivers refuse does not begin to send.

func (c *checker) certificates() {
	type expired Start
	for node, h := range c.look.Hosts {
		for service, i := range h.Services {
			if i.Expired && h.Heard {
				c.mustShow(failure{expired{node, service}, "expired-certificate", "the certificate of " + node + " has expired", service, []string{node}}, c.oldSchema)
			}
		}
	}
	for _, a := range c.look.Attempts {
		if a.Path == Agent || a.Path == List { // the other paths must agree with the list
			c.expiredTargets(a)
		}
	}
}

func (c *checker) expiredTargets(a Attempt) {
	type wrong struct {
		Client
		node string
		gets bool
	}
	valid := c.look.hasValid(a.Client)
	for node, h := range c.look.Hosts {
		i, gets := h.Services[a.Service], slices.Contains(a.Targets, node)
		if !i.Expired || !i.otherwiseReady() || !h.Heard || h.Observes || !h.serves(a.Client) {
			continue
		}
		c.tally.Cases[RuleClients]++
		grounds := []ground{c.recentFault(c.look.peers(a.Client)...), c.members(), c.oldSchema}
		lostLast := c.lostValid(a) && c.before.Hosts[node].Services[a.Service].otherwiseReady()
		if lostLast && !c.excused(append(grounds, c.given(AcceptedOutage, c.outage(a.Service, []string{a.Store})))...) {
			c.breaks(RuleClients, "last-valid-certificate", "%s: Roster leaves only expired certificates", a.Client)
		}
		if gets != valid || c.excused(append(grounds, ground{Notice, c.since(wrong{a.Client, node, gets})})...) {
			continue
		}
		if gets {
			c.breaks(RuleClients, "expired-certificate", "%s gets %s, although another node has a valid certificate", a.Client, node)
		} else {
			c.breaks(RuleClients, "all-expired-close", "%s: %s is closed, although no node has a valid certificate", a.Client, node)
		}
	}
}

// lostValid reports whether clients have just lost the last valid certificate. They keep it while
// only the agent of its node is away.
func (c *checker) lostValid(a Attempt) bool {
	agentAway := func(h Host) bool { return !h.Heard && h.Services[a.Service].Wants == Serving }
	return c.before.hasValid(a.Client) && !c.look.hasValid(a.Client) && !c.look.getsValid(a, agentAway)
}

func (i Instance) otherwiseReady() bool {
	return i.Wants == Serving && !i.Told && !i.WrongCheck && (i.State == Works || i.State == Refused)
}

// hasValid reports whether a node of a pool is ready with a valid certificate.
func (o *Observation) hasValid(c Client) bool {
	for node, h := range o.Hosts {
		if o.ready(c, node) && !h.Services[c.Service].Expired {
			return true
		}
	}
	return false
}

// getsValid reports whether clients get a valid certificate from a host for which a condition holds.
func (o *Observation) getsValid(a Attempt, holds func(Host) bool) bool {
	return slices.ContainsFunc(a.Targets, func(node string) bool {
		return holds(o.Hosts[node]) && o.works(a.Client, node) && !o.Hosts[node].Services[a.Service].Expired
	})
}

func (c *checker) senders() {
	type told string
	for node, h := range c.look.Hosts {
		is, was := h.Services["smtp-outbound"], c.before.Hosts[node].Services["smtp-outbound"]
		if !is.MayNotSend || !h.Heard || h.Observes || h.Unconfirmed || c.look.Epoch != c.before.Epoch {
			continue
		}
		justTold := ground{Heartbeats, c.since(told(node))}
		taken := was.Wants == Serving && h.Drain == ByMaintenance && c.before.Hosts[node].Drain == ""
		if taken && !c.excused(justTold) {
			c.breaks(RuleProgress, "takes-a-refused-sender", "a maintenance drains %s, which may not send again", node)
		}
		if was.Wants == Nothing && is.Wants == Serving && !c.excused(justTold) {
			c.breaks(RuleMail, "refused-sender", "%s begins to send, although receivers refuse it", node)
		}
	}
}
