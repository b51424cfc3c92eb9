package judge

import (
	"fmt"
	"slices"
	"time"
)

// While clients fail, status is not OK and not "planned work".

const (
	// overload is the multiple of their target at which nodes fail their clients.
	overload = 2
	// statusLasts is how long an answer stands if no newer one follows.
	statusLasts = 5 * time.Second
)

// failure is something that status must not call fine.
type failure struct {
	// key names it from one observation to the next.
	key         any
	cause, text string
	// service and nodes are where it may come from.
	service string
	nodes   []string
}

func (c *checker) status() {
	for _, a := range c.look.Attempts {
		if c.look.Failing(a) > 0 {
			c.statusOfClients(a)
		}
	}
	for _, p := range c.look.Pools {
		c.statusOfLoad(p)
	}
	c.effects()
	c.stateOfOutage()
}

// mustShow judges the newest status and the incidents beside a failure.
func (c *checker) mustShow(f failure, more ...ground) {
	c.mustRecord(f, more)
	c.tally.Cases[RuleStatus]++
	if !c.saysFine() {
		return
	}
	type hidden struct{ key any }
	grounds := c.timeToNotice(c.since(hidden{f.key}), f.service, f.nodes...)
	if !c.excused(slices.Concat(grounds, more, []ground{c.members()})...) {
		c.breaks(RuleStatus, f.cause, "status has said %s for %s, and %s", c.said.Fine, c.lasted(hidden{f.key}), f.text)
	}
}

func (c *checker) saysFine() bool {
	return c.hasStatus() && c.said.Fine != ""
}

// stateOfOutage judges the state while a fault leaves the users of a store without a node.
func (c *checker) stateOfOutage() {
	type mild Client
	for _, a := range c.look.Attempts {
		peers := c.look.peers(a.Client)
		hasFailed := func(node string) bool {
			i := c.look.Hosts[node].Services[a.Service]
			return i.Wants == Serving && i.State != Closed && i.State != NeverWorked && !i.NeverPassed
		}
		isOutage := a.Path == List && c.sufferedBy(a) == AllFail && slices.ContainsFunc(peers, hasFailed)
		hasFloor := c.topology.Floors[Part{Service: a.Service}] > 0
		if !isOutage || !hasFloor || !c.hasStatus() || !c.said.Degraded {
			continue
		}
		isUnknown := slices.ContainsFunc(c.said.Effects, func(e Effect) bool { return e.Harm == CannotTell })
		grounds := []ground{c.members(), c.blind.only(isUnknown), c.givenUp(a.Client)}
		if !c.excused(append(c.timeToNotice(c.since(mild(a.Client)), a.Service, peers...), grounds...)...) {
			c.breaks(RuleStatus, "only-degraded", "%s has got %s for %s, and status is only degraded", a.Client, c.look.Describe(a), c.lasted(mild(a.Client)))
		}
	}
}

func (c *checker) statusOfClients(a Attempt) {
	text := fmt.Sprintf("%s gets %s", a.Client, c.look.Describe(a))
	chosen := []ground{c.lacksHeader(a.Client), c.givenUp(a.Client), c.oldSchema.only(a.NoName)}
	if len(a.Targets) == 0 {
		c.mustShow(failure{a.Client, c.whyNoTarget(a), text, a.Service, c.look.peers(a.Client)}, chosen...)
	}
	for _, node := range a.Targets {
		if !c.look.works(a.Client, node) {
			c.mustShow(failure{clientOn{a.Client, node}, c.whyFails(a, node), text, a.Service, []string{node}}, chosen...)
		}
	}
}

func (c *checker) statusOfLoad(p Pool) {
	type overloaded string
	key, workers := overloaded(p.Name), c.look.workers(p)
	if len(workers) == 0 || p.Needed <= overload*len(workers) {
		return
	}
	unheard := slices.ContainsFunc(workers, func(node string) bool { return !c.look.Hosts[node].Heard })
	unknown := unheard || c.look.Leads != c.before.Leads || c.claims("capacity") > 0
	text := fmt.Sprintf("pool %s has %d nodes for the load of %d", p.Name, len(workers), p.Needed)
	c.mustShow(failure{key: key, cause: "overload", text: text}, ground{Figures, c.since(key)}, c.while(Figures, key, unknown))
}
