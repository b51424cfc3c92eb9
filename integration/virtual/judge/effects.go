package judge

import (
	"fmt"
	"slices"
	"time"
)

// Status and incidents say what users notice: no less and no more.

// Harm says how many clients of a service fail. A greater one is worse.
type Harm int

// Values of Harm.
const (
	NoneFail Harm = iota
	// CannotTell is only a claim of Roster.
	CannotTell
	SomeFail
	// AllFail means all clients of a store, or all logins of some users.
	AllFail
)

func (h Harm) String() string {
	return [...]string{"none-fail", "cannot-tell", "some-fail", "all-fail"}[h]
}

// Effect is what Roster says that users notice.
type Effect struct {
	Harm Harm
	// Services is empty if it names none.
	Services []string
	Text     string
}

func (e Effect) isAbout(service string) bool {
	return len(e.Services) == 0 || slices.Contains(e.Services, service)
}

// suffering is a harm that clients have now.
type suffering struct {
	// key names it from one observation to the next.
	key           any
	harm          Harm
	service, text string
	// nodes are where it may come from.
	nodes []string
	// chosen has the grounds for which the operator has caused it in a way that Roster cannot see.
	chosen []ground
}

// sufferings returns the harms of the clients that go exactly where Roster sends them.
func (c *checker) sufferings() (all []suffering) {
	type harmed struct {
		who  Client
		harm Harm
	}
	for _, a := range c.look.Attempts {
		if a.Path != List {
			continue
		}
		if harm := c.sufferedBy(a); harm != NoneFail {
			text := fmt.Sprintf("%s fails, and gets %s", a.Client, c.look.Describe(a))
			nodes := slices.Concat(a.Targets, c.look.peers(a.Client))
			all = append(all, suffering{harmed{a.Client, harm}, harm, a.Service, text, nodes, []ground{c.givenUp(a.Client)}})
		}
	}
	return all
}

// sufferedBy returns the harm of an attempt. An overload has its own rule.
func (c *checker) sufferedBy(a Attempt) Harm {
	share := 0.0
	for _, h := range c.harms(a) {
		if h.kind != overloaded {
			share += h.share
		}
	}
	return harmOfShare(share)
}

func harmOfShare(share float64) Harm {
	switch {
	case share < negligible:
		return NoneFail
	case share > 1-negligible:
		return AllFail
	}
	return SomeFail
}

// worstHarms returns the worst harm of each service, on any path.
func (o *Observation) worstHarms() map[string]Harm {
	worst := map[string]Harm{}
	for _, a := range o.Attempts {
		worst[a.Service] = max(worst[a.Service], harmOfShare(o.Failing(a)))
		for _, h := range o.Hosts {
			if h.FailsUnseen || h.BansBalancer || h.Services[a.Service].Expired {
				worst[a.Service] = max(worst[a.Service], SomeFail)
			}
		}
	}
	if slices.ContainsFunc(o.Users, func(u User) bool { return u.Login != LoginWorks || u.NoHost }) {
		worst["imap"] = AllFail
	}
	return worst
}

// isTrue reports whether one of the services of an effect has at least its harm.
func (e Effect) isTrue(worst map[string]Harm) bool {
	for service, harm := range worst {
		if e.isAbout(service) && harm >= e.Harm {
			return true
		}
	}
	return false
}

// tells reports whether some effects admit a harm. "Unknown" is enough while Roster cannot see the nodes.
func (c *checker) tells(effects []Effect, s suffering) bool {
	return slices.ContainsFunc(effects, func(e Effect) bool {
		return e.isAbout(s.service) && e.Harm >= s.harm || e.Harm == CannotTell && c.holdsNow(c.blind)
	})
}

type effectState struct {
	// blind applies while Roster cannot know whether some node works.
	blind ground
	// moments has one entry for each observation.
	moments []moment
	// untold has the first second of each silent host's failures that no incident admits.
	untold map[string]time.Time
	// losesEvents is true if the history has a restore, which forgets what has happened since its snapshot.
	losesEvents bool
}

func (c *checker) effects() {
	if len(c.moments) == 0 {
		c.losesEvents = slices.ContainsFunc(c.h.Facts, func(f Fact) bool { return f.Kind == Restored })
	}
	c.blind = c.while(Blind, nil, c.look.hidesNodes())
	worst, misled := c.look.worstHarms(), c.while(Misled, nil, c.look.misleads())
	all := c.sufferings()
	c.moments = append(c.moments, c.momentOf(worst, all))
	for _, s := range all {
		c.statusAdmits(s)
		c.incidentAdmits(s)
	}
	c.incidentBeginsWithSilence()
	c.statusInventsNothing(worst, misled)
}

// hidesNodes reports whether a fault keeps a member from knowing if some node works.
func (o *Observation) hidesNodes() bool {
	for _, h := range o.Hosts {
		hasNoResult := func(i Instance) bool { return i.StoreHangs || i.NeverPassed }
		if h.Joined && (!h.Heard || h.Unconfirmed || h.LosesResults || h.anyService(hasNoResult)) {
			return true
		}
	}
	return !o.Leader || slices.ContainsFunc(o.Members, func(m Member) bool { return !m.Works })
}

// misleads reports whether a fault looks to Roster like one that fails clients. An agent that is only away
// does not count, since it can tell afterwards what has happened.
func (o *Observation) misleads() bool {
	for _, h := range o.Hosts {
		checkFails := h.anyService(func(i Instance) bool { return i.WasTold })
		if h.Joined && (checkFails || h.LosesResults || h.AgentRuns && !h.Heard || h.Silent || h.Unconfirmed) {
			return true
		}
	}
	return !o.Leader
}

func (c *checker) hasStatus() bool { return c.said != nil && c.now.Sub(c.said.Asked) <= statusLasts }

// quotesOutside reports whether status repeats a verifier or a balancer. The rule for false alarms judges that.
func (c *checker) quotesOutside() bool { return c.said != nil && c.said.FailsFromOutside }

// statusAdmits judges the effects in a status that is not fine.
func (c *checker) statusAdmits(s suffering) {
	type understated struct{ key any }
	if !c.hasStatus() || c.saysFine() || c.tells(c.said.Effects, s) {
		return
	}
	key := understated{s.key}
	if !c.excused(slices.Concat(c.timeToNotice(c.since(key), s.service, s.nodes...), s.chosen, []ground{c.members()})...) {
		c.breaks(RuleStatus, "understated/"+s.harm.String(), "for %s, %s, and status says %v", c.lasted(key), s.text, c.said.Effects)
	}
}

// statusInventsNothing judges each service of which status says that its clients fail.
func (c *checker) statusInventsNothing(worst map[string]Harm, misled ground) {
	type claim struct {
		service string
		harm    Harm
	}
	for service, harm := range worst {
		for ; harm >= SomeFail; harm-- {
			c.while(Notice, claim{service, harm}, true)
			c.while(Notice, claim{"", harm}, true)
		}
	}
	agentIsAway := c.while(Unheard, "any agent", c.anyHost(Client{}, func(_ string, h Host) bool { return h.Joined && !h.AgentRuns && h.Down }))
	if !c.hasStatus() {
		return
	}
	for _, e := range c.said.Effects {
		services := e.Services
		if len(services) == 0 {
			services = []string{""}
		}
		for _, service := range services {
			wasTrue := c.while(Notice, claim{service, e.Harm}, false)
			quoted := c.given(Rounds, e.Harm == SomeFail && c.quotesOutside())
			if e.Harm >= SomeFail && !wasTrue.from.Equal(c.now) && !c.excused(wasTrue, misled, agentIsAway, quoted, c.members(), c.wrongClock) {
				c.breaks(RuleStatus, "overstated/"+e.Harm.String(), "the clients of %s have no such harm, and status says: %s", service, e.Text)
			}
		}
	}
}
