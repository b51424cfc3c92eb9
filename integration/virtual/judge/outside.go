package judge

import (
	"fmt"
	"slices"
)

// Some faults show only from outside. While a verifier or a balancer reports, status names them and
// planned work does not spread them. Neither raises an alarm without a fault.

type outsideState struct {
	// verifiedWork is true if a verifier has run since the current maintenance began. calmWork is true if
	// no host or member has had a fault since, and the operator has given no other order.
	verifiedWork, calmWork bool
	// suspects have had the test mailbox during a fault, and not since.
	suspects []string
}

func (c *checker) outside() {
	c.noteWork()
	blind := c.while(Rounds, "verifier", !c.look.Verified || !c.look.Leader || c.look.Epoch != c.before.Epoch)
	for _, a := range c.look.Attempts {
		if a.Path != List {
			continue
		}
		for _, node := range a.Targets {
			c.unseenFault(a, node, blind)
		}
	}
	c.spreadsUnseenFault()
	c.usersOfBrokenHosts()

	hasFaults := c.look.Faults || !c.quiet(sortedKeys(c.look.Hosts)...)
	c.noteSuspects(hasFaults)
	faults := c.while(Rounds, "faults", hasFaults || len(c.suspects) > 0)
	if c.said != nil && c.said.FailsFromOutside && !c.excused(faults, blind) {
		c.breaks(RuleStatus, "false-alarm", "nothing has failed, and status says: %s", c.said.Text)
	}
}

// noteSuspects follows the owners that a verifier may have seen failing. Only its next visit can show their repair.
func (c *checker) noteSuspects(hasFaults bool) {
	c.suspects = slices.DeleteFunc(c.suspects, func(node string) bool {
		hasUsers := slices.ContainsFunc(c.look.Users, func(u User) bool { return u.isOpenOn(node) })
		return c.opensTestMailbox(node) || !hasUsers && !hasFaults
	})
	for _, node := range sortedKeys(c.look.Hosts) {
		if hasFaults && c.opensTestMailbox(node) {
			c.suspects = append(c.suspects, node)
		}
	}
}

func (c *checker) noteWork() {
	if c.look.Maintenance.ID != c.before.Maintenance.ID {
		c.verifiedWork, c.calmWork = true, true
	}
	c.verifiedWork = c.verifiedWork && c.look.Verified
	c.calmWork = c.calmWork && c.quiet(sortedKeys(c.look.Hosts)...) && c.recentChanges() == 0
	for _, h := range c.look.Hosts {
		c.calmWork = c.calmWork && h.Drain != ByOperator && !h.Cordoned && !h.Outage
	}
}

func (c *checker) unseenFault(a Attempt, node string, blind ground) {
	type unseen clientOn
	key, h := unseen{a.Client, node}, c.look.Hosts[node]
	// With `users`, a verifier cannot see the fault of a host that only passes its sessions on.
	passesOn := a.Service == "imap" && h.Dovecot.Grouped && !c.opensTestMailbox(node)
	if (!h.FailsUnseen || passesOn) && !h.BansBalancer {
		return
	}
	f := failure{key: key, cause: "unseen", text: fmt.Sprintf("%s fails on %s, which passes its checks", a.Client, node)}
	c.mustShow(f, ground{Rounds, later(c.since(key), c.faultAt[node])}, blind, c.wrongClock)
}

func (c *checker) opensTestMailbox(node string) bool {
	return slices.ContainsFunc(c.look.Users, func(u User) bool { return u.IsVerifier && u.isOpenOn(node) })
}

func (u User) isOpenOn(node string) bool {
	return slices.ContainsFunc(u.Open, func(o Opening) bool { return o.Node == node && o.Alone })
}

// usersOfBrokenHosts judges who has a mailbox on a host that the work has broken. Beside a verifier, that
// is only its account, unless the others have needed that host.
func (c *checker) usersOfBrokenHosts() {
	m := c.look.Maintenance
	if !m.Active || !c.verifiedWork {
		return
	}
	for _, node := range slices.Concat(m.Back, m.Done) {
		h := c.look.Hosts[node]
		suffers := func(u User) bool { return !u.WithVerifier && u.isOpenOn(node) }
		keepsItsUsers := h.InPlace // worksInPlace judges it
		if h.BrokenByWork && !keepsItsUsers && slices.ContainsFunc(c.look.Users, suffers) && !c.excused(c.given(FaultyHost, !c.calmWork)) {
			c.breaks(RuleUsers, "broken-host-gets-users", "%s has users, although the work has broken it, and a verifier watches", node)
		}
	}
}

// spreadsUnseenFault judges the grants since the last observation.
func (c *checker) spreadsUnseenFault() {
	m := c.look.Maintenance
	harms := func(node string) bool {
		h := c.look.Hosts[node]
		serves := h.anyService(func(i Instance) bool { return i.Wants == Serving && i.State == Works })
		return h.BrokenByWork && (serves || c.servedBefore[node]) && h.Drain == "" && !h.Cordoned
	}
	for _, node := range m.Away {
		isNew := !slices.Contains(c.before.Maintenance.Away, node)
		if isNew && c.look.Verified && slices.ContainsFunc(m.Done, harms) {
			c.breaks(RuleProgress, "work-after-a-failure/unseen", "work on %s is granted, although it has broken one of %v", node, m.Done)
		}
	}
}
