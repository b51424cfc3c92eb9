package virtual

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"roster/client"
	"roster/fsm/topology"
	"roster/integration/rig/testcert"
	"roster/integration/rig/wire"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
)

// world is a cluster in virtual time. It has real members, whose Raft transport is in
// memory, real agents, whose network is in memory, and simulated hosts and clients.
type world struct {
	story story.Story
	dir   string
	net   *wire.Net
	raft  *raftnode.Memory

	members []*member
	hosts   []*host
	// outside is the host of the operator and the balancers. colleague is that of another user.
	outside, colleague *wire.Host
	api, colleagueAPI  *client.Client
	// ctx ends with the world. running has the goroutines that last until then.
	ctx     context.Context
	end     context.CancelFunc
	running sync.WaitGroup
	// turn lets one goroutine at a time start and stop programs. Virtual time cannot pass while a
	// goroutine waits for a mutex, so it is a channel.
	turn chan struct{}
	log  *journal
	// issuer returns the authority that signs the certificates of mail servers.
	issuer func() testcert.Pair

	// mu guards the fields below, and those of hosts, members and paths that change. Nobody waits
	// while holding it.
	mu  sync.Mutex
	rng *rand.Rand
	// playing is true from the first step on.
	playing bool
	// faults counts the faults that steps keep going.
	faults int
	// load is the total load of imap.
	load     int
	messages int
	// queueIDs counts the messages that any queue has had.
	queueIDs int
	// sessionIDs counts the sessions that any daemon has had.
	sessionIDs int
	long       longClients
	said       *v1.Status
	confirmed  confirmedStatus
	paths      paths
	learnt     learnt
	crew       crew
	// memberStarted is when any member last started.
	memberStarted time.Time
	// markers has what the part hearing keeps in each store.
	markers map[string]*markerStore
	// busy has the verbs of the exclusive steps that run.
	busy map[story.Verb]bool
	// stopVerifier is nil while no verifier runs.
	stopVerifier context.CancelFunc
	// stoppedBalancers counts the steps that have stopped the second HAProxy.
	stoppedBalancers int
}

// checkInterval is the pause between the checks of a daemon, and between its probes.
const checkInterval = 2 * time.Second

func newWorld(s story.Story, dir string) *world {
	w := &world{story: s, dir: dir, net: wire.New(), turn: make(chan struct{}, 1), rng: rand.New(rand.NewPCG(s.Cluster.Seed, 3))}
	w.issuer = sync.OnceValue(w.newIssuer)
	w.raft = raftnode.NewMemory()
	w.raft.Wrap = func(port *raft.InmemTransport) raft.Transport { return raftPort{port, w} }
	w.markers = map[string]*markerStore{}
	w.busy = map[story.Verb]bool{}
	w.ctx, w.end = context.WithCancel(context.Background())
	w.outside, w.colleague = w.net.Host("outside"), w.net.Host("colleague")
	w.log = newJournal(judge.History{Heartbeat: 2 * time.Second, Stores: s.Stores(), LocalDisks: s.Cluster.Local})
	for _, name := range story.Members {
		w.members = append(w.members, newMember(w, name))
	}
	for _, h := range s.Hosts {
		w.hosts = append(w.hosts, newHost(w, h))
	}
	w.delayLinks()
	w.api, w.colleagueAPI, w.load = w.client(w.outside), w.client(w.colleague), w.usualLoad()
	return w
}

// must ends the run after an error that no fault explains.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

func (w *world) topology(name string) *v1.Topology {
	t, err := topology.Parse(name, w.story.Topology(name))
	must(err)
	return t
}

func (w *world) host(id string) *host {
	if i := slices.IndexFunc(w.hosts, func(h *host) bool { return h.ID == id }); i >= 0 {
		return w.hosts[i]
	}
	return nil
}

// daemonAt returns the daemon that has an address, or nil.
func (w *world) daemonAt(address string) *mailDaemon {
	for _, h := range w.hosts {
		for _, d := range h.daemons {
			if d.address == address {
				return d
			}
		}
	}
	return nil
}

func (w *world) addresses() (all []string) {
	for _, m := range w.members {
		all = append(all, m.address)
	}
	return all
}

// client returns a client of the API, which is closed with the world.
func (w *world) client(from *wire.Host) *client.Client {
	api, err := client.New(client.Config{Members: w.addresses(), Dial: from.Dial})
	must(err)
	context.AfterFunc(w.ctx, func() { _ = api.Close() }) // its calls end with the world
	return api
}

// locked runs a function that reads or changes the world.
func (w *world) locked(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

// change changes what should be. Then it cuts or joins the links, and starts or stops the programs,
// as that asks.
func (w *world) change(do func()) {
	w.turn <- struct{}{}
	defer func() { <-w.turn }()
	w.locked(func() {
		do()
		w.updateLinks()
		for _, h := range w.hosts {
			h.refresh()
		}
	})
	for _, m := range w.members {
		m.follow()
	}
	for _, h := range w.hosts {
		h.follow()
	}
}

// delayLinks gives the links of the members their latency. The hosts are at different distances, so
// that news does not reach all of them at once.
func (w *world) delayLinks() {
	latency := w.story.Cluster.Latency
	for _, m := range w.members {
		for _, other := range w.members {
			w.net.Delay(m.name, other.name, latency)
		}
		for i, h := range w.hosts {
			w.net.Delay(m.name, h.ID, latency*time.Duration(1+i%3))
		}
		w.net.Delay(m.name, "outside", latency)
		w.net.Delay(m.name, "colleague", latency)
	}
}

func (w *world) updateLinks() {
	for i, h := range w.hosts {
		for _, other := range w.hosts[:i] {
			w.net.Cut(h.ID, other.ID, h.has(poweredOff, frozen) || other.has(poweredOff, frozen))
		}
	}
	for _, m := range w.members {
		for _, other := range w.members {
			if other != m {
				w.net.CutOneWay(m.name, other.name, m.loses(story.Out) || other.loses(story.In))
			}
		}
		for _, h := range w.hosts {
			both := h.has(poweredOff, frozen, cutOff(story.Both), cutFrom(m.name))
			if both && !w.net.IsCut(h.ID, m.name) {
				h.lostLink = time.Now()
			}
			w.net.CutOneWay(h.ID, m.name, both || h.has(cutOff(story.Out)))
			w.net.CutOneWay(m.name, h.ID, both || h.has(cutOff(story.In)))
		}
	}
}

// every calls do at an interval until the world ends.
func (w *world) every(interval time.Duration, do func()) {
	w.running.Go(func() {
		for pause.For(w.ctx, interval) {
			do()
		}
	})
}

// await reports whether a condition becomes true within a time. It tests it with the world locked.
func (w *world) await(ctx context.Context, within time.Duration, holds func() bool) (is bool) {
	for end := time.Now().Add(within); ; {
		if w.locked(func() { is = holds() }); is || time.Now().After(end) || !pause.For(ctx, 500*time.Millisecond) {
			return is
		}
	}
}

// begin creates the cluster, and waits until the first topology is reached.
func (w *world) begin() {
	w.createMembers()
	w.change(func() {
		for _, h := range w.hosts {
			h.joined = !h.Late
		}
	})
	if !w.await(w.ctx, time.Minute, func() bool {
		return !slices.ContainsFunc(w.hosts, func(h *host) bool { return h.joined && w.state().Node(h.ID) == nil })
	}) {
		panic("the agents do not register")
	}
	w.followPaths()
	w.every(statusEvery, w.askStatus)
	w.every(tick, w.observe)
	if !w.apply(w.story.Topologies[0].Name) {
		panic("the first topology is refused: " + w.log.last(1))
	}
	w.await(w.ctx, time.Minute, func() bool { return w.said.GetTopology() != nil && w.said.GetSettled() })
	if w.story.Cluster.Outside {
		w.watchFromOutside()
	}
	pause.For(w.ctx, 3*time.Second) // the checks pass, and the clients find the nodes
	if w.story.Cluster.Sessions > 0 {
		w.locked(w.placeSessions)
	}
}

// stop ends everything. Then it lets virtual time pass, so that the remaining
// goroutines of Raft and gRPC can end.
func (w *world) stop() {
	w.end()
	w.change(func() {
		for _, h := range w.hosts {
			h.joined = false
		}
		for _, m := range w.members {
			m.killed++
		}
	})
	w.running.Wait()
	time.Sleep(2 * time.Minute)
}
