package virtual

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
)

const (
	// A client that always works sends a command each busyEvery. The others wait for up to longestIdle.
	busyEvery   = 5 * time.Second
	longestIdle = 20 * time.Minute
	// usualBusy is the percent of the clients that always work.
	usualBusy = 5
	// sessionsShownEvery limits the lines about sessions in the timeline.
	sessionsShownEvery = 15 * time.Second
)

// longClient keeps one session of imap open. A user may have several clients.
type longClient struct {
	user          int
	store, region string
	busy          bool
	// node has its session, or had the last one. file is the version of the balancer's file that led there.
	node string
	file int
	// returns is when it connects again. It is zero while it has a session.
	returns            time.Time
	lastData, nextData time.Time
	// gone is true once it has logged out for good.
	gone bool
}

// longClients are the clients of a story with `sessions`. They have their own source of chance, so they
// do not change what else a seed decides.
type longClients struct {
	rng     *rand.Rand
	byStore map[string][]*longClient
	// wanted is their number on each store.
	wanted int
	users  int
	// givenUp counts the sessions that agents have ended to even them out.
	givenUp int
	// shown is the last line in the timeline, from the time shownAt.
	shown   string
	shownAt time.Time
}

// placeSessions opens the long sessions. They are days old, so no slow start has decided their place.
func (w *world) placeSessions() {
	w.long = longClients{rng: rand.New(rand.NewPCG(w.story.Cluster.Seed, 5)), byStore: map[string][]*longClient{}, wanted: int(w.story.Cluster.Sessions)}
	w.matchWanted()
	for _, store := range w.story.Stores() {
		for _, c := range w.long.byStore[store] {
			weights := w.offeredTo(c)
			maps.DeleteFunc(weights, func(node string, _ int) bool { return w.host(node).Empty })
			for node := range weights {
				weights[node] = w.host(node).capacity()
			}
			w.reconnect(c, weights)
			c.lastData = time.Now().Add(-w.pauseOf(c))
		}
	}
}

// moveLongClients lets the long clients work, come and go for one tick. The world is locked.
func (w *world) moveLongClients() {
	if w.long.byStore == nil {
		return
	}
	w.matchWanted()
	now := time.Now()
	for _, store := range w.story.Stores() {
		for _, c := range w.long.byStore[store] {
			switch connected := c.returns.IsZero(); {
			case connected && !now.Before(c.nextData):
				c.lastData, c.nextData = now, now.Add(w.pauseOf(c))
			case !connected && !now.Before(c.returns):
				w.reconnect(c, w.offeredTo(c))
			}
		}
	}
	w.showSessions()
}

// pauseOf returns a time between two commands of a client.
func (w *world) pauseOf(c *longClient) time.Duration {
	if c.busy {
		return busyEvery
	}
	return time.Duration(w.long.rng.Int64N(int64(longestIdle)))
}

// matchWanted adds clients, or lets random ones log out.
func (w *world) matchWanted() {
	for _, store := range w.story.Stores() {
		all := w.long.byStore[store]
		for len(all) < w.long.wanted {
			all = append(all, w.newClient(store, all))
		}
		for len(all) > w.long.wanted {
			i := w.long.rng.IntN(len(all))
			all[i].gone = true
			all = slices.Delete(all, i, i+1)
		}
		w.long.byStore[store] = all
	}
}

// newClient returns a client that connects now. One in four has the same user as the one before it.
func (w *world) newClient(store string, others []*longClient) *longClient {
	rng := w.long.rng
	c := &longClient{store: store, returns: time.Now(), busy: rng.IntN(100) < cmp.Or(int(w.story.Cluster.Busy), usualBusy)}
	if len(others) > 0 && rng.IntN(4) == 0 {
		c.user, c.region = others[len(others)-1].user, others[len(others)-1].region
		return c
	}
	w.long.users++
	c.user = w.long.users
	if regions := w.story.Regions(); w.story.Cluster.Via == story.ViaRegion {
		c.region = regions[c.user%len(regions)]
	}
	return c
}

// disconnect tells a client that its session has ended. c may be nil.
func (w *world) disconnect(c *longClient) {
	if c != nil {
		c.returns = time.Now().Add(time.Duration(w.long.rng.Int64N(int64(2 * time.Second))))
	}
}

// longPath returns the path that gives the long clients their nodes and weights.
func (w *world) longPath() judge.Path {
	switch w.story.Cluster.Via {
	case story.ViaDNS, story.ViaRegion:
		return judge.DNS
	case story.ViaNginx:
		return judge.Nginx
	}
	return judge.HAProxy
}

// offeredTo returns the weights for a client. HAProxy keeps the last answer of each agent.
func (w *world) offeredTo(c *longClient) map[string]int {
	weights := w.weights(&judge.Attempt{Service: "imap", Store: c.store, Path: w.longPath(), Region: c.region})
	for node := range weights {
		if last, asked := w.paths.answers[judge.Start{Node: node, Service: "imap"}]; asked && w.longPath() == judge.HAProxy {
			weights[node] = last.weight
		}
	}
	maps.DeleteFunc(weights, func(_ string, weight int) bool { return weight == 0 })
	return weights
}

// reconnect opens a session on one of some nodes. If that fails, the client tries again later.
func (w *world) reconnect(c *longClient, weights map[string]int) {
	node := w.choose(c, weights)
	if node == "" || w.host(node).daemon("imap").state() != judge.Works {
		w.disconnect(c)
		return
	}
	c.node, c.returns, c.lastData, c.nextData = node, time.Time{}, time.Now(), time.Now().Add(w.pauseOf(c))
	if f := w.paths.files[w.longPath()]; f != nil {
		c.file = f.version
	}
	w.host(node).daemon("imap").add(session{client: c})
}

// choose returns the node to which the path sends a client, or nothing.
func (w *world) choose(c *longClient, weights map[string]int) string {
	nodes := slices.Sorted(maps.Keys(weights))
	w.long.rng.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	switch {
	case len(nodes) == 0:
		return ""
	case w.longPath() == judge.DNS:
		return nodes[0]
	case w.story.Cluster.Via == story.ViaSticky && weights[c.node] > 0:
		return c.node
	}
	return slices.MinFunc(nodes, func(a, b string) int {
		return cmp.Compare(w.connectionsTo(a)*weights[b], w.connectionsTo(b)*weights[a])
	})
}

// connectionsTo returns the sessions of a node that the balancer counts. After a reload, the older ones
// belong to its old process.
func (w *world) connectionsTo(node string) (count int) {
	version := w.paths.files[w.longPath()].version
	for _, s := range w.host(node).daemon("imap").sessions {
		if s.client != nil && s.client.file == version {
			count++
		}
	}
	return count
}

func (w *world) showSessions() {
	if time.Since(w.long.shownAt) < sessionsShownEvery {
		return
	}
	var counts []string
	for _, h := range w.hosts {
		counts = append(counts, fmt.Sprint(countLong(h.daemon("imap").sessions)))
	}
	if text := fmt.Sprintf("long sessions: %s; %d given up", strings.Join(counts, ", "), w.long.givenUp); text != w.long.shown {
		w.long.shown, w.long.shownAt = text, time.Now()
		w.log.say("clients", "%s", text)
	}
}

// changeSessions moves the number of long clients to a total, evenly over the time of the step.
func (w *world) changeSessions(s story.Step) {
	var from int
	w.locked(func() { from = w.long.wanted })
	ticks, total := int(max(s.For(), tick)/tick), int(s.Options.Number("total"))
	for i := range ticks {
		w.locked(func() { w.long.wanted = from + (total-from)*(i+1)/ticks })
		time.Sleep(tick)
	}
}

// miscount gives hosts a wrong figure `sessions`.
func (w *world) miscount(s story.Step) {
	w.during(func() { w.lasts(s) }, func(n int) {
		w.addFault(s.Targets, miscounts, n)
		for _, id := range s.Targets {
			w.host(id).wrongSessions = float64(s.Options.Number("total"))
		}
	})
}

const miscounts fault = "its figure `sessions` is wrong"

// observeSessions says what the judge needs to know about the long clients.
func (w *world) observeSessions(look *judge.Observation) {
	c := w.story.Cluster
	follows := cmp.Or(c.Via, story.ViaHAProxy) == story.ViaHAProxy || c.Via == story.ViaNginx
	look.Long = judge.LongClients{Count: w.long.wanted, FollowWeights: follows, Uncounted: c.Via == story.ViaNginx || w.hasUncounted(), MostlyQuiet: c.Busy <= usualBusy}
}

// hasUncounted reports whether the balancer was reloaded after a long session had begun.
func (w *world) hasUncounted() bool {
	f := w.paths.files[w.longPath()]
	for _, all := range w.long.byStore {
		if f != nil && slices.ContainsFunc(all, func(c *longClient) bool { return c.returns.IsZero() && c.file != f.version }) {
			return true
		}
	}
	return false
}

// addSessions adds how the long sessions are spread.
func (s sights) addSessions(look *judge.Observation, stores []string) {
	if look.Long.Count == 0 {
		return
	}
	spread := "even"
	for _, store := range stores {
		if !look.SharesOf(store).Even() {
			spread = "uneven"
		}
	}
	s.add("sessions", spread)
	for node, h := range look.Hosts {
		if h.Services["imap"].Long > h.Capacity {
			s.add("overfull", node)
		}
	}
	for _, a := range look.Attempts {
		perCapacity := func(node string) float64 { return float64(a.Weights[node]) / float64(look.Hosts[node].Capacity) }
		for _, node := range a.Targets {
			isTwice := func(other string) bool { return perCapacity(other) >= 2*perCapacity(node) }
			hasWeights := a.Path == judge.Agent || a.Path == judge.HAProxy || a.Path == judge.Nginx
			if a.Service == "imap" && hasWeights && slices.ContainsFunc(a.Targets, isTwice) {
				s.add("avoided", node, string(a.Path))
			}
		}
	}
}
