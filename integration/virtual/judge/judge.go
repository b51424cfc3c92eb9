package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Rule is a promise. docs/develop/judge.md has the words of each.
type Rule string

// The promises that clients and operators see.
const (
	RuleClients  Rule = "clients"
	RuleFloor    Rule = "floor"
	RuleMail     Rule = "mail"
	RuleUsers    Rule = "users"
	RuleStatus   Rule = "status"
	RuleWork     Rule = "work"
	RuleConsent  Rule = "consent"
	RuleSafeMode Rule = "safe-mode"
	RuleRepair   Rule = "repair"
	RuleProgress Rule = "progress"
)

// The promises of single features.
const (
	RuleLoad      Rule = "load"
	RuleSessions  Rule = "sessions"
	RuleSets      Rule = "sets"
	RuleIncidents Rule = "incidents"
)

// Rules has all rules.
var Rules = []Rule{RuleClients, RuleFloor, RuleMail, RuleUsers, RuleStatus, RuleWork, RuleConsent, RuleSafeMode, RuleRepair, RuleProgress, RuleLoad, RuleSessions, RuleSets, RuleIncidents}

// Violation is one violation of a rule.
type Violation struct {
	At time.Time
	// Signature is the rule and the cause, separated by slashes. Different faults have different
	// signatures, so that a known fault hides no other.
	Signature string
	Text      string
}

// Tally says how much a history proves.
type Tally struct {
	// Cases counts what each rule has judged. A history without cases breaks no rule.
	Cases map[Rule]int
	// Excused counts the seconds in which each excuse was needed.
	Excused map[Excuse]int
	Measure Measure
}

// NewTally returns an empty tally.
func NewTally() Tally { return Tally{Cases: map[Rule]int{}, Excused: map[Excuse]int{}} }

// Add adds the counts of another history.
func (t *Tally) Add(other Tally) {
	t.Measure.Add(other.Measure)
	for rule, count := range other.Cases {
		t.Cases[rule] += count
	}
	for excuse, seconds := range other.Excused {
		t.Excused[excuse] += seconds
	}
}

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
	// topology is the one in force.
	topology Topology
	// restored is true after a restore. emptied has the stores whose nodes were all removed.
	restored bool
	emptied  map[string]bool
	// troubledAt is when each node last was not heard, or had a failed check.
	troubledAt map[string]time.Time
	// manySilent is when the silent hosts alone were first enough for the present safe mode, or zero.
	manySilent time.Time
	// unusedStandIns has the stand-ins that have served no client yet.
	unusedStandIns map[Start]bool
	// periods has the beginning of each condition that held at the last observation.
	periods, nextPeriods map[any]time.Time

	excuseState
	faultState
	remedyState
	floorState
	setState
	mailState
	workState
	bakeState
	outsideState
	replacementState
	consentState
	progressState
	loadState
	sessionState
	userState
	incidentState
}

func newChecker(h History) *checker {
	times := func() map[string]time.Time { return map[string]time.Time{} }
	return &checker{
		h: h, tally: NewTally(), look: &Observation{}, before: &Observation{}, emptied: map[string]bool{}, troubledAt: times(),
		unusedStandIns: map[Start]bool{},

		excuseState: excuseState{lastHeld: map[situation]time.Time{}, lastUsed: map[Excuse]time.Time{}},
		faultState:  faultState{faultAt: times(), showsAt: times(), heardAt: times()},
		remedyState: remedyState{
			tries: map[Start]try{}, lastSeenWorking: map[Start]bool{}, relapses: map[Start]relapse{},
			overloaded: map[Start]bool{}, hadAnotherHost: map[string]bool{},
		},
		floorState: floorState{
			instances: map[Start]*serviceState{}, wants: map[string]map[string]Want{}, inForce: map[Part]int{},
			taken: times(), added: times(), removed: times(),
		},
		setState:     setState{sets: map[string][]Fact{}, held: map[string][]Fact{}},
		mailState:    mailState{messages: map[int]*message{}},
		workState:    workState{ended: map[uint64]bool{}, drainedAt: times()},
		bakeState:    bakeState{servesFrom: map[Start]time.Time{}, workedOn: times()},
		consentState: consentState{ordered: map[string]bool{}},
		loadState:    loadState{lastClaims: map[claimed]time.Time{}, restoredPools: map[string]*restoredPool{}},
		sessionState: sessionState{byStore: map[string]*spread{}},
		userState:    userState{owners: map[account]string{}},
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
		c.appliedAt = f.At
		c.turnedOff = c.turnedOff || f.Topology.UsersOff
	case Disturbed:
		c.disturbed(f)
	case Frozen:
		c.freezes = append(c.freezes, f.Freeze)
	case Restored:
		c.restored = true
		c.forgetFreezes()
	case Ordered:
		c.order(f)
	case Answers, Fails, Stops:
		c.instanceChanged(f)
	case Acts:
		c.acts(f)
	case Held:
		c.holds(f)
	case Deafened, Replaces, Replaced:
		c.replacement(f)
	case Cut:
		c.cut(f)
	case Allowed:
		c.spreadOf(f.Store).allowedAt = f.At
	case GivenUp:
		c.givesUp(f)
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
	case Ended:
		c.undelivered()
		c.settled()
		c.invented()
	}
}

func (c *checker) looked(look *Observation) {
	c.before, c.look, c.nextPeriods = c.look, look, map[any]time.Time{}
	c.noteFaults()
	c.noteRemedies()
	c.incidents()
	c.noteEmptiedStores()
	c.noteWholeStores()
	c.noteUsedStandIns()
	c.sessions()
	c.floors()
	c.repair()
	c.clients()
	c.paths()
	c.work()
	c.bakes()
	c.elects()
	c.maintenance()
	c.moves()
	c.down()
	c.safeMode()
	c.load()
	c.push()
	c.certificates()
	c.senders()
	c.users()
	c.status()
	c.outside()
	c.periods = c.nextPeriods
}

// since notes that a condition holds at this observation. It returns from when the condition has
// held at every observation. The type of key names the condition.
func (c *checker) since(key any) time.Time {
	since, held := c.periods[key]
	if !held {
		since = c.now
	}
	c.nextPeriods[key] = since
	return since
}

// lasted is like since, and returns the time that has passed.
func (c *checker) lasted(key any) time.Duration { return c.now.Sub(c.since(key)) }

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
