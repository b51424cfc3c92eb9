package judge

import (
	"slices"
	"time"
)

// With rebalance_sessions, the long sessions of imap follow the nodes. Only quiet ones end for that: slowly,
// once, and only while it helps.

const (
	// At most a tenth of the sessions end within slowly.
	slowly = 30 * time.Second
	// evenWithin is how long evening out may take after the last change. At that pace, the move of all
	// sessions alone needs five minutes.
	evenWithin = 8 * time.Minute
	// finishedWithin is how long it may go on once no node is far from its share, or no session ends.
	finishedWithin = 5 * time.Minute
	// mostForFewest limits the ended sessions, as a multiple of the fewest that could do it.
	mostForFewest = 1.5
)

type sessionState struct {
	// lastEnds has the times at which sessions ended, within the last slowly.
	lastEnds []time.Time
	// totals has the number of all sessions at the last observations.
	totals []int
	// appliedAt is when the last topology took effect.
	appliedAt time.Time
	// miscounted is true once a figure `sessions` has been wrong.
	miscounted bool
	byStore    map[string]*spread
}

// spread is what the judge remembers about the long sessions of one store.
type spread struct {
	shares Shares
	// changedAt is the last time at which anything happened that may call for a new attempt, or hold one.
	changedAt time.Time
	// assignedAt is when a node was last asked to begin or to end serving.
	assignedAt time.Time
	// allowedAt is when the operator last let sessions end.
	allowedAt time.Time
	// unevenAt is when a node was last far from its share, and endedAt when a session last ended.
	unevenAt, endedAt time.Time
	// most is the highest fewestEnds since the last change, and least the lowest number of misplaced sessions.
	most, least float64
	// ended counts the sessions since the last change, and inVain those since least was reached.
	ended, inVain int
}

func (c *checker) spreadOf(store string) *spread {
	if c.byStore[store] == nil {
		c.byStore[store] = &spread{}
	}
	return c.byStore[store]
}

func (c *checker) sessions() {
	if c.look.Long.Count == 0 {
		return
	}
	total := 0
	for _, h := range c.look.Hosts {
		total += h.Services["imap"].Sessions
		c.miscounted = c.miscounted || h.Miscounts
	}
	const remembered = int(2 * slowly / Tick) // a decision is older than the sessions that it ends
	c.totals = append(c.totals[max(0, len(c.totals)-remembered):], total)
	c.noteHolds()
	for _, store := range c.h.Stores {
		c.noteSpread(store)
		c.evensOut(store)
	}
}

func (c *checker) noteSpread(store string) {
	s, shares := c.spreadOf(store), c.look.SharesOf(store)
	for node, h := range c.look.Hosts {
		if h.Store == store && (h.Services["imap"].Wants == Serving) != (c.before.Hosts[node].Services["imap"].Wants == Serving) {
			s.assignedAt = c.now
		}
	}
	misplaced := shares.misplaced()
	if !shares.sameNodes(s.shares) || c.isChanging() {
		s.changedAt, s.most, s.least, s.ended, s.inVain = c.now, 0, misplaced, 0, 0
	}
	if misplaced < s.least-1 {
		s.least, s.inVain = misplaced, 0
	}
	if !shares.Even() {
		s.unevenAt = c.now
	}
	s.shares, s.most = shares, max(s.most, shares.fewestEnds(c.look.Long))
}

// isChanging reports whether the cluster has a fault, planned work, a new order or another load. A wrong figure
// that lasts is no change.
func (c *checker) isChanging() bool {
	troubled := c.anyHost(Client{}, func(node string, h Host) bool {
		was := c.before.Hosts[node]
		fails := h.Faulty && !h.Miscounts || h.Joined && !h.Heard
		frozen := c.mayBeFrozen(Start{node, "imap"}).from.After(c.now)
		return fails || frozen || h.Services["imap"].Wants == Draining || h.Miscounts != was.Miscounts || !h.AgentStarted.Equal(was.AgentStarted)
	})
	works := c.look.Maintenance.Active || c.said == nil || !c.said.RolloutDone
	ordered := c.now.Sub(later(c.orderedAt, c.appliedAt)) <= Tick
	outside := c.look.Verified != c.before.Verified || c.look.Long != c.before.Long
	return troubled || works || ordered || outside || c.look.SafeMode || c.holdsNow(c.members())
}

// evensOut demands fair shares some minutes after the last change.
func (c *checker) evensOut(store string) {
	s := c.spreadOf(store)
	if !c.look.CanEvenOut(c.topology) || c.miscounted || c.now.Sub(s.changedAt) < evenWithin {
		return
	}
	if c.topology.Rebalance != Auto && !c.isAllowed(s) {
		return
	}
	c.tally.Cases[RuleSessions]++
	if !s.shares.Fair() {
		c.breaks(RuleSessions, "stay-uneven", "store %s has the sessions and shares %v, %s after the last change", store, s.shares, evenWithin)
	}
}

// CanEvenOut reports whether a topology asks for even sessions, and the clients let that work.
func (o *Observation) CanEvenOut(t Topology) bool {
	return t.EvensOut && o.Long.FollowWeights && o.Long.MostlyQuiet
}

// steersSessions reports whether weights may send new clients to the emptier nodes.
func (c *checker) steersSessions(client Client) bool {
	s := c.spreadOf(client.Store)
	hasKey := c.topology.EvensOut || c.holdsNow(ground{Figures, c.appliedAt})
	isNeeded := c.miscounted || c.now.Sub(s.unevenAt) <= finishedWithin
	return client.Service == "imap" && hasKey && isNeeded && c.now.Sub(later(s.changedAt, s.endedAt)) <= finishedWithin
}

// givesUp judges the end of one session.
func (c *checker) givesUp(f Fact) {
	c.tally.Cases[RuleSessions]++
	c.tally.Measure.GivenUp++
	s := c.spreadOf(f.Store)
	s.inVain, s.endedAt = s.inVain+1, c.now
	if c.now.Sub(s.changedAt) > slowly { // before that, its reason may be older than the change
		s.ended++
	}
	if !c.topology.EvensOut && !c.isNews(c.appliedAt, f.Node) {
		c.breaks(RuleSessions, "without-the-key", "%s ends a session, and %s lacks rebalance_sessions", f.Node, f.Service)
	}
	if f.Silent < c.topology.Idle && !c.isNews(c.appliedAt, f.Node) {
		c.breaks(RuleSessions, "busy", "%s ends a session that was quiet for only %s", f.Node, f.Silent)
	}
	c.keepsHolds(f)
	c.keepsPace()
	c.helps(f, s)
}

func (c *checker) keepsPace() {
	c.lastEnds = append(slices.DeleteFunc(c.lastEnds, func(at time.Time) bool { return c.now.Sub(at) >= slowly }), c.now)
	total := slices.Max(append([]int{0}, c.totals...))
	if len(c.lastEnds) > max(len(c.h.Stores), total/10) {
		c.breaks(RuleSessions, "too-fast", "%d of %d sessions end within %s", len(c.lastEnds), total, slowly)
	}
}

// helps judges whether the end of a session is of use.
func (c *checker) helps(f Fact, s *spread) {
	if c.now.Sub(s.unevenAt) > finishedWithin && !c.miscounted {
		c.breaks(RuleSessions, "steady", "%s ends a session, although each node has about its share", f.Node)
	}
	// Clients that choose at random need some tries for each node, until enough reach the emptiest one to show
	// beside its short sessions.
	if few := max(c.look.Long.Count/5, 15*len(s.shares)); s.inVain > few {
		c.breaks(RuleSessions, "in-vain", "%d sessions have ended, and the shares are no better: %v", s.inVain, s.shares)
	}
	if c.look.Long.FollowWeights && !c.miscounted && float64(s.ended) > mostForFewest*s.most+float64(len(s.shares)) {
		c.breaks(RuleSessions, "too-many", "%d sessions have ended, where %.0f had to move", s.ended, s.most)
	}
}
