package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Rule is a promise. docs/develop/simulation.md has the words of each.
type Rule string

// The eight promises that clients and operators see.
const (
	RuleFloor    Rule = "floor"
	RuleRepair   Rule = "repair"
	RuleMail     Rule = "mail"
	RuleClients  Rule = "clients"
	RuleStatus   Rule = "status"
	RuleConsent  Rule = "consent"
	RuleProgress Rule = "progress"
	RuleUsers    Rule = "users"
)

// The promises of single features.
const (
	RuleSafeMode Rule = "safe-mode"
	RuleLoad     Rule = "load"
	RuleSets     Rule = "sets"
)

// Rules has all rules.
var Rules = []Rule{RuleFloor, RuleRepair, RuleMail, RuleClients, RuleStatus, RuleConsent, RuleProgress, RuleUsers, RuleSafeMode, RuleLoad, RuleSets}

// Violation is one violation of a rule.
type Violation struct {
	At time.Time
	// Signature is the rule and the cause, separated by slashes. Different faults have different
	// signatures, so that a known fault hides no other.
	Signature string
	Text      string
}

// Tally counts the cases that were judged, by rule. A history without cases breaks no rule and
// proves nothing.
type Tally map[Rule]int

// rank orders the facts of one moment. A service can fail and answer again in it, so those keep their order.
func rank(k Kind) Kind {
	if k == Fails {
		return Answers
	}
	return k
}

// Verdict returns the first violation with each signature.
func Verdict(h History) ([]Violation, Tally) {
	facts := slices.Clone(h.Facts)
	slices.SortStableFunc(facts, func(a, b Fact) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(rank(a.Kind), rank(b.Kind)))
	})
	c := newChecker(h)
	for len(facts) > 0 {
		n := 1
		for n < len(facts) && together(facts[:n], facts[n]) {
			n++
		}
		if c.now = facts[0].At; facts[0].Kind == Set {
			c.committed(facts[:n])
		} else {
			c.applyFact(facts[0])
		}
		facts = facts[n:]
	}
	return c.broken, c.tally
}

// together reports whether a set may be of the same commit as some others. Several commits can have
// one virtual time, but each gives a node only one set.
func together(sets []Fact, next Fact) bool {
	return next.Kind == Set && !slices.ContainsFunc(sets, func(f Fact) bool { return f.Kind != Set || !f.At.Equal(next.At) || f.Node == next.Node })
}

// checker has what the rules remember. Each rule has its own file and its own part.
type checker struct {
	h      History
	now    time.Time
	broken []Violation
	tally  Tally

	// look is the newest observation, and before is the one before it. said is the newest status.
	look, before *Observation
	said         *Status
	// changed is when the cluster knew of the last fault or order. noticed is the same for faults.
	changed, noticed time.Time
	// periods has the beginning of each condition that held at the last observation.
	periods, nextPeriods map[any]time.Time

	floorState
	setState
	mailState
	clientState
	statusState
	consentState
	progressState
	guardState
	userState
}

func newChecker(h History) *checker {
	return &checker{
		h: h, tally: Tally{}, look: &Observation{}, before: &Observation{},
		floorState:   floorState{instances: map[Start]*serviceState{}, wants: map[string]map[string]Want{}, inForce: map[string]int{}, taken: map[string]time.Time{}, added: map[string]time.Time{}},
		setState:     setState{sets: map[string][]Fact{}, held: map[string][]Fact{}},
		mailState:    mailState{messages: map[int]*message{}},
		clientState:  clientState{last: map[Client]Attempt{}, removed: map[string]time.Time{}, header: map[string]time.Time{}, lostToHeader: map[Client]time.Time{}},
		consentState: consentState{ordered: map[string]time.Time{}, ended: map[uint64]bool{}},
		guardState:   guardState{troubled: map[string]time.Time{}, lastClaims: map[claimed]time.Time{}, restored: map[string]*restoredPool{}},
	}
}

// breaks records a violation. cause has the parts of its signature after the rule.
func (c *checker) breaks(rule Rule, cause, format string, args ...any) {
	signature := strings.TrimSuffix(string(rule)+"/"+cause, "/")
	if !slices.ContainsFunc(c.broken, func(v Violation) bool { return v.Signature == signature }) {
		c.broken = append(c.broken, Violation{At: c.now, Signature: signature, Text: fmt.Sprintf(format, args...)})
	}
}

func (c *checker) applyFact(f Fact) {
	switch f.Kind {
	case Applied:
		c.applied(f)
		c.turnedOff = c.turnedOff || f.UsersOff
	case Disturbed:
		c.disturbed(f)
	case Ordered:
		c.changed = later(c.changed, f.At)
		c.order(f)
	case Answers, Fails, Unchecked, Stops:
		c.instanceChanged(f)
	case Acts:
		c.acts(f)
	case Held:
		c.holds(f)
	case Cut:
		c.breaks(RuleClients, "healthy-session-cut", "%s ends sessions of %s, although it works", f.Node, f.Service)
	case Accepted, Delivered, Excused, Stranded:
		c.mail(f)
	case Wiped:
		c.wiped(f)
	case Looked:
		c.looked(f.Look)
	case Said:
		if c.said = f.Status; c.said.RolloutDone {
			c.done = c.said.Asked
		}
		c.status()
	case Ended:
		c.undelivered()
		c.settled(f)
	}
}

func (c *checker) disturbed(f Fact) {
	c.noticed = later(c.noticed, f.At.Add(f.Unnoticed))
	c.changed = later(c.changed, c.noticed)
}

func (c *checker) looked(look *Observation) {
	c.before, c.look, c.nextPeriods = c.look, look, map[any]time.Time{}
	c.floors()
	c.repair()
	c.clients()
	c.paths()
	c.work()
	c.oneOutage()
	c.maintenance()
	c.moves()
	c.down()
	c.safeMode()
	c.load()
	c.push()
	c.certificates()
	c.senders()
	c.users()
	c.confirmHidden()
	c.periods = c.nextPeriods
}

// lasted notes that a condition holds at this observation. It returns for how long the condition
// has held at every observation. The type of key names the condition.
func (c *checker) lasted(key any) time.Duration {
	since, held := c.periods[key]
	if !held {
		since = c.now
	}
	c.nextPeriods[key] = since
	return c.now.Sub(since)
}

// arrives is how long news from an agent may take to reach every client: heartbeats, an election,
// the renderer's pause and the TTL.
const arrives = 10 * time.Second

// calm reports whether all clients have seen the effects of all faults so far. So Roster's own
// actions are the only cause of what changes now.
func (c *checker) calm() bool {
	return c.look.Leader && c.now.After(c.noticed.Add(c.h.DownAfter+arrives/2))
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
