package judge

import (
	"fmt"
	"slices"
	"time"
)

// No user is open on two hosts at once.

// User is a user of Dovecot on a shared store.
type User struct {
	Name, Store string
	// Open has the hosts that have a process of the user, or would start one.
	Open []Opening
	// Login is the worst result among the hosts that take clients.
	Login Login
	// Route has the hosts that this login has passed.
	Route []string
	// NoHost is true if no host takes clients, so that no login was tried.
	NoHost bool
	// IsVerifier is true for the account of a verifier. WithVerifier is true for the users who must move with it.
	IsVerifier, WithVerifier bool
	// Kicked is true while an agent ends a session of the user.
	Kicked bool
	// Stops has the logins that do not work, by the host at which they enter.
	Stops map[string]Stop
}

// Stop is the end of a login that does not work. Node is the last one of its route.
type Stop struct {
	Node  string
	Waits bool
}

// Opening is a host that has a mailbox open. Alone is false if it let the user in with the groups off.
type Opening struct {
	Node  string
	Alone bool
}

// Login is the result of a login.
type Login int

// Results, the best one first.
const (
	LoginWorks Login = iota
	LoginWaits
	LoginFails
	LoginLoops
)

// Dovecot is the Dovecot of a host.
type Dovecot struct {
	// Grouped is true if it last had the groups on. Answers is true if it greets its peers.
	Grouped, Answers bool
	// Unguarded is true if it runs without its guard, or takes clients without its routes, beside an agent that acts.
	Unguarded bool
	// Fenced is true while a command is about to power its host off.
	Fenced bool
	// HasFence is true if there is such a command, and it would work.
	HasFence bool
}

type userState struct {
	// turnedOff is true once a topology has had `users: off`.
	turnedOff bool
	// replaced has the nodes that are on another machine than at the last observation.
	replaced []string
	// owners has the host that last had each user open.
	owners map[account]string
}

type account struct{ store, name string }

// loginsWait is how long Dovecot lets a login wait.
const loginsWait = 25 * time.Second

func (c *checker) users() {
	for _, u := range c.look.Users {
		c.tally.Cases[RuleUsers]++
		if len(u.Open) > 1 && slices.ContainsFunc(u.Open, func(o Opening) bool { return o.Alone }) {
			c.breaks(RuleUsers, "two-hosts", "%s is open on %v", u.Name, u.Open)
		}
		if u.Login == LoginLoops {
			c.breaks(RuleUsers, "loop", "the routes of %s form a loop", u.Name)
		}
		if !u.IsVerifier { // its failures count only through the verifier's reports
			c.login(u)
		}
	}
	c.dovecots()
	c.replaced = nil
}

// waits is the condition that a login of a user waits.
type waits account

// timesOut reports whether a login that waits has reached the end of that time.
func (c *checker) timesOut(u User) bool {
	return u.Login != LoginWaits || c.lasted(waits{u.Store, u.Name}) > loginsWait
}

// login judges a login that fails. An outage is judged when it begins, and ends with a login that works.
func (c *checker) login(u User) {
	type offline account
	key := account{u.Store, u.Name}
	if u.Login == LoginWorks && len(u.Open) == 1 {
		c.owners[key] = u.Open[0].Node
	}
	_, wasOffline := c.periods[offline(key)]
	timesOut := u.Login == LoginWaits && c.timesOut(u)
	fails := u.Login == LoginFails || timesOut
	if fails || u.NoHost || wasOffline && u.Login == LoginWaits {
		c.since(offline(key))
	}
	if !fails {
		return
	}
	needed := append([]string{c.owners[key]}, u.Route...)
	c.mustShow(failure{key, "users-offline", fmt.Sprintf("%s of store %s cannot log in", u.Name, u.Store), "imap", needed})
	if timesOut { // a move waits for the routes of all hosts
		needed = append(needed, c.look.peers(Client{Service: "imap", Store: u.Store})...)
	}
	grounds := []ground{c.recentFault(needed...), c.members(), c.given(AcceptedOutage, c.outage("imap", []string{u.Store}))}
	// After a restore on a wrong clock, hosts change nothing until the operator adopts them.
	grounds = append(grounds, c.wrongClock.only(c.restored))
	for _, node := range needed {
		grounds = append(grounds, c.faulty(node))
	}
	// A wait that began after the last fault is Roster's own, even within an outage.
	lastFault := later(c.recentFault(needed...).from, c.members().from)
	newWait := timesOut && c.since(waits(key)).After(lastFault)
	isNew := !wasOffline || newWait
	if isNew && !c.excused(grounds...) {
		c.breaks(RuleUsers, "planned-failure", "a login of %s through %v fails, although those hosts have no fault", u.Name, u.Route)
	}
}

func (c *checker) dovecots() {
	type (
		unguarded string
		answers   string
	)
	var fenced []string
	safeMode := c.silentSafeModeSince()
	if !c.holdsNow(c.withinSafeModeMax()) {
		safeMode = time.Time{}
	}
	for _, node := range sortedKeys(c.look.Hosts) {
		is, was := c.look.Hosts[node].Dovecot, c.before.Hosts[node].Dovecot
		if was.Grouped && !is.Grouped && is.Answers && !c.turnedOff && !slices.Contains(c.replaced, node) {
			c.breaks(RuleUsers, "turned-off", "%s opens every user again, and no topology has asked for that", node)
		}
		if is.Unguarded && !c.excused(ground{Heartbeats, c.since(unguarded(node))}) {
			c.breaks(RuleUsers, "unguarded", "%s takes clients without its guard or its routes", node)
		}
		forbidden := []time.Time{safeMode, c.frozenSince(Start{node, "imap"})}
		if is.Answers {
			forbidden = append(forbidden, c.since(answers(node)))
		}
		if !is.Fenced {
			continue
		}
		fenced = append(fenced, node)
		for _, since := range forbidden {
			if !since.IsZero() && !c.excused(ground{RecentFault, since}, c.wrongClock) {
				c.breaks(RuleUsers, "fence-goes-on", "%s is fenced before safe_mode_max in a safe mode for silent hosts, under a freeze, or although it answers", node)
			}
		}
	}
	if len(fenced) > 1 {
		c.breaks(RuleUsers, "two-fences", "%v are fenced at once", fenced)
	}
}
