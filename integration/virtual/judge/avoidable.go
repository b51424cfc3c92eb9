package judge

import (
	"slices"
	"time"
)

// Avoidable failures end within a stated time: that to notice the fault, and to start a daemon.
//
// A failure is avoidable if a node could serve its clients. That node is a remedy. The time counts from
// the failure, or from when Roster could first use a remedy.

// ruling is what the judge thinks of a harm at one observation.
type ruling struct {
	class Class
	// excuse is empty for the classes Unavoidable and Late.
	excuse Excuse
	// remedy is set for the class Late.
	remedy remedy
}

// harmed names a harm from one observation to the next.
type harmed struct {
	Client
	kind harmKind
	node string
}

// avoidable rules on all clients that fail.
func (c *checker) avoidable(a Attempt) {
	harms, failed := c.harms(a), 0.0
	if len(harms) == 0 {
		return
	}
	for _, h := range harms {
		failed += h.share
	}
	c.noteOutage(a.Client, failed)
	unavoidable := min(1, c.look.lacksCapacity(a.Client)/failed)
	for _, h := range harms {
		key := harmed{a.Client, h.kind, h.node}
		began := c.sinceIn(key, "fails")
		c.lose(a.Client, Unavoidable, c.look.nameOf(key), h.share*unavoidable)
		share := h.share * (1 - unavoidable)
		if share < negligible {
			continue
		}
		c.tally.Cases[RuleClients]++
		r := c.ruleOn(a, key, began)
		if r.class != Late {
			c.count(r.excuse)
			c.lose(a.Client, r.class, string(r.excuse), share)
			continue
		}
		cause := c.look.nameOf(key)
		if r.remedy.needsStart {
			cause = "no-start/" + cause
		}
		c.lose(a.Client, Late, cause, share)
		c.breaks(RuleClients, c.signatureOf(a, key, r.remedy, cause), "%s: %.0f %% have failed for %s, although %s could serve them; they get %s",
			a.Client, 100*share, c.now.Sub(began), r.remedy.node, c.look.Describe(a))
	}
}

// signatureOf names what Roster seems to wait for. If a node works, it names the path that does not lead there.
func (c *checker) signatureOf(a Attempt, h harmed, r remedy, cause string) string {
	startsMute := func(_ string, host Host) bool {
		i := host.Services[h.Service]
		return i.State == NeverWorked && i.StartsMute
	}
	failsItsCheck := func(_ string, host Host) bool { return host.Services[h.Service].WrongCheck }
	switch {
	case c.hasReturned(h):
		return "fault-returns/" + string(a.Path)
	case r.needsStart && c.anyHost(h.Client, startsMute):
		return "no-start/beside-a-mute-start"
	case r.needsStart:
		return cause
	case h.kind == overloaded && c.relapses[Start{r.node, h.Service}].count >= knownAfter-1 && !c.anyHost(h.Client, failsItsCheck):
		return "overload/unseen-beside-an-unsteady-node"
	case h.kind == overloaded:
		return "overload/beside-a-closed-node"
	case h.kind == failingNode:
		return c.whyFails(a, h.node)
	case h.kind == noNode:
		return "left-out/" + string(a.Path)
	}
	return cause
}

// outageOf is the condition that all clients of one kind fail.
type outageOf Client

func (c *checker) noteOutage(client Client, failed float64) {
	if failed > 1-negligible {
		c.since(outageOf(client))
	}
}

// sinceIn is like since, for a condition about a harm. In an outage the time goes on, also if the clients
// fail in another way than before.
func (c *checker) sinceIn(h harmed, condition string) time.Time {
	type about struct {
		subject   any
		condition string
	}
	since := c.since(about{h, condition})
	if _, isOutage := c.nextPeriods[outageOf(h.Client)]; isOutage {
		return earlier(since, c.since(about{h.Client, condition}))
	}
	return since
}

// lacksCapacity returns the share of clients that would fail even if all fit nodes served.
func (o *Observation) lacksCapacity(c Client) float64 {
	lacks := 1.0
	for _, node := range o.fit(c) {
		lacks -= o.carries(c, node)
	}
	return max(0, lacks)
}

// fit returns the nodes that work for a client, or would if they were started.
func (o *Observation) fit(c Client) (nodes []string) {
	for _, node := range sortedKeys(o.Hosts) {
		if h := o.Hosts[node]; h.serves(c) && (h.Services[c.Service].Fit || o.works(c, node)) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// nameOf names a harm in the measure.
func (o *Observation) nameOf(h harmed) string {
	state := string(o.Hosts[h.node].Services[h.Service].State)
	switch h.kind {
	case noNode:
		return "no-node"
	case overloaded:
		return "overload"
	case failedLogin:
		return "logins/" + state
	}
	return state
}

func (c *checker) ruleOn(a Attempt, h harmed, began time.Time) ruling {
	noticed := c.noticed(h, began)
	remedy, obstacle := c.bestRemedy(a, h)
	if obstacle == "" {
		noticed = c.latest(noticed, ground{Notice, c.sinceIn(h, "has a remedy")}, ground{Notice, remedy.since})
		noticed = c.latest(noticed, c.members().only(c.needsMembers(h)))
	}
	switch {
	case obstacle == "" && !remedy.needsStart && c.hasReturned(h):
		return ruling{class: Late, remedy: remedy}
	case c.holdsNow(noticed):
		return ruling{class: InTime, excuse: noticed.excuse}
	case obstacle != "":
		return ruling{class: OutOfReach, excuse: obstacle}
	}
	if acting := c.timeToAct(h, remedy, noticed); c.holdsNow(acting) {
		return ruling{class: InTime, excuse: acting.excuse}
	}
	return ruling{class: Late, remedy: remedy}
}

// noticed returns the ground that lasts longest among those for which Roster may not know of a harm yet.
func (c *checker) noticed(h harmed, began time.Time) ground {
	nodes := []string{h.node}
	if h.node == "" {
		nodes = c.look.peers(h.Client)
	}
	// A wrong check or an overload of a healthy node is no news that could end the harm.
	nodes = slices.DeleteFunc(nodes, func(node string) bool {
		host := c.look.Hosts[node]
		return host.Heard && host.Services[h.Service].Fit
	})
	return c.latest(c.timeToNotice(began, h.Service, nodes...)...)
}

// needsMembers reports whether only the members can end a harm. An agent that runs knows by itself when
// its daemon is gone.
func (c *checker) needsMembers(h harmed) bool {
	host := c.look.Hosts[h.node]
	return h.kind != failingNode || h.Path != Agent || !host.AgentRuns || host.Services[h.Service].sick()
}

// timeToAct returns the ground for which a remedy may not have helped yet, although Roster knows of the harm.
func (c *checker) timeToAct(h harmed, r remedy, noticed ground) ground {
	acting := noticed
	if r.needsStart && c.look.count(h.Client).working > 0 || h.kind == failedLogin {
		acting = c.waitsForDownAfter(noticed)
	}
	if r.needsStart {
		acting = c.latest(acting, c.starts(h.Client))
	}
	if h.kind == failedLogin {
		acting = ground{Handover, later(c.end(acting), c.end(c.starts(h.Client)))}
	}
	return acting
}

// waitsForDownAfter returns the ground of the policy's wait before a repair. The time to notice a silent
// host includes that wait.
func (c *checker) waitsForDownAfter(noticed ground) ground {
	if noticed.excuse == Silence {
		return noticed
	}
	return ground{DownAfter, c.end(noticed)}
}

// try is a start of a service on a node.
type try struct {
	began time.Time
	// worked is true if the service has worked since.
	worked bool
	// lasts says until when its result may take to show.
	lasts ground
}

// noteTries follows the starts. Only the first start of a node since its last fault gets any time. So
// nobody gains time by starting a broken node again and again.
func (c *checker) noteTries() {
	for node, h := range c.look.Hosts {
		for service, i := range h.Services {
			key := Start{node, service}
			t := c.tries[key]
			mayTryAgain := t.worked || !t.began.After(c.faultAt[node])
			if i.Starts.After(t.began) && mayTryAgain {
				t = try{began: i.Starts}
			}
			if !t.worked && i.Wants == Serving && !t.began.IsZero() {
				t.lasts = c.latest(t.lasts, c.resultOf(t, node, service))
			}
			t.worked = t.worked || i.State == Works
			c.tries[key] = t
		}
	}
}

// resultOf returns the ground for which a start may not have shown its result. Nobody can know that a
// spare is broken without trying it.
func (c *checker) resultOf(t try, node, service string) ground {
	i := c.look.Hosts[node].Services[service]
	up := t.began.Add(i.StartTakes)
	fails := ground{Notice, up}
	switch {
	case i.Fit:
		return ground{Starting, up}
	case i.StoreHangs:
		fails.excuse = HungStore
	case i.StartsMute, i.Hangs:
		fails.excuse = HungDaemon
	}
	return ground{BrokenSpare, c.end(fails)}
}

// starts returns the ground that lasts longest among the starts for a client.
func (c *checker) starts(client Client) (longest ground) {
	for _, node := range sortedKeys(c.look.Hosts) {
		if c.look.Hosts[node].serves(client) {
			longest = c.latest(longest, c.tries[Start{node, client.Service}].lasts)
		}
	}
	return longest
}

// latest returns the ground that ends last, or the first one of several.
func (c *checker) latest(grounds ...ground) ground {
	return slices.MaxFunc(grounds, func(a, b ground) int { return c.end(a).Compare(c.end(b)) })
}

// end returns the last moment at which a ground holds, or the zero time.
func (c *checker) end(g ground) time.Time {
	if g.from.IsZero() {
		return time.Time{}
	}
	return g.from.Add(Excuses[g.excuse].Limit)
}
