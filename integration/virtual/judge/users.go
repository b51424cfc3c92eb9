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
	// NoHost is true if no host takes clients, so that no login was tried.
	NoHost bool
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
}

type userState struct {
	// turnedOff is true once a topology has had `users: off`.
	turnedOff bool
	// replaced has the nodes that are on another machine than at the last observation.
	replaced []string
}

// loginsWait is how long Dovecot lets a login wait.
const loginsWait = 25 * time.Second

func (c *checker) users() {
	type (
		waits [2]string
		fails [2]string
	)
	for _, u := range c.look.Users {
		c.tally[RuleUsers]++
		if len(u.Open) > 1 && slices.ContainsFunc(u.Open, func(o Opening) bool { return o.Alone }) {
			c.breaks(RuleUsers, "two-hosts", "%s is open on %v", u.Name, u.Open)
		}
		key := [2]string{u.Store, u.Name}
		wasOffline := c.noteOffline(u)
		switch {
		case u.Login == LoginLoops:
			c.breaks(RuleUsers, "loop", "the routes of %s form a loop", u.Name)
		case u.Login == LoginFails, u.Login == LoginWaits && c.lasted(waits(key)) > loginsWait:
			if !c.goesOn(u, wasOffline, c.periods[waits(key)]) && c.periods[fails(key)].IsZero() && c.plannedOnly(u.Store) {
				c.breaks(RuleUsers, "planned-failure", "a login of %s fails, although nothing has failed", u.Name)
			}
			c.noteFailure(fails(key), "users-offline", fmt.Sprintf("%s of store %s cannot log in", u.Name, u.Store))
		}
	}
	c.dovecots()
	c.replaced = nil
}

// noteOffline reports whether a login of a user has failed before, and none has worked since.
func (c *checker) noteOffline(u User) bool {
	type offline [2]string
	key := offline{u.Store, u.Name}
	_, was := c.periods[key]
	if u.Login == LoginFails || was && u.Login == LoginWaits {
		c.lasted(key)
	}
	return was
}

// goesOn reports whether a login fails in an outage that has not ended, or has waited since a fault.
func (c *checker) goesOn(u User, wasOffline bool, waitsSince time.Time) bool {
	if u.Login == LoginFails {
		return wasOffline
	}
	return waitsSince.Before(c.noticed)
}

// plannedOnly reports whether all users could log in a moment ago, and no fault explains a change.
func (c *checker) plannedOnly(store string) bool {
	return c.calm() && !c.look.Faults && !slices.ContainsFunc(c.before.Users, func(u User) bool { return u.Login == LoginFails || u.NoHost && u.Store == store })
}

func (c *checker) dovecots() {
	type (
		unguarded string
		forbidden string
	)
	var fenced []string
	for _, node := range sortedKeys(c.look.Hosts) {
		is, was := c.look.Hosts[node].Dovecot, c.before.Hosts[node].Dovecot
		if was.Grouped && !is.Grouped && is.Answers && !c.turnedOff && !slices.Contains(c.replaced, node) {
			c.breaks(RuleUsers, "turned-off", "%s opens every user again, and no topology has asked for that", node)
		}
		if is.Unguarded && c.lasted(unguarded(node)) > 2*c.h.Heartbeat {
			c.breaks(RuleUsers, "unguarded", "%s takes clients without its guard or its routes", node)
		}
		if !is.Fenced {
			continue
		}
		fenced = append(fenced, node)
		if (c.look.SafeMode || c.look.Frozen || is.Answers) && c.lasted(forbidden(node)) > arrives+2*c.h.Heartbeat {
			c.breaks(RuleUsers, "fence-goes-on", "%s is fenced in safe mode, under a freeze, or although it answers", node)
		}
	}
	if len(fenced) > 1 {
		c.breaks(RuleUsers, "two-fences", "%v are fenced at once", fenced)
	}
}
