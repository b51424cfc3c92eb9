package even

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/health"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// host is a node with its agent.
type host struct {
	Node
	// open is the true number of its sessions, and old that of those from before the attempt.
	open, old int
	// claims replaces its figure, unless it is nil.
	claims *float64
	// busy means that none of its sessions is quiet, and slow that its logins are.
	busy, slow bool
	// refuses means that its logins fail. Those clients try again and again, so they count as sessions.
	refuses bool
	percent uint32
	round   uint32
}

// world has one group. Its agents follow an order at once, and its clients connect again at once.
type world struct {
	group  Group
	hosts  []*host
	evener Evener
	now    time.Time
	random *rand.Rand
	// land returns the next host of a client that was on from, or nil.
	land    func(w *world, from *host) *host
	verdict map[string]v1.PlanState

	last   Decision
	events []*storev1.NoteSessions
	ends   []time.Time
}

func newWorld(land func(*world, *host) *host, sessions ...int) *world {
	w := &world{
		group: Group{Group: health.Group{Service: "imap"}, Version: "1", Rebalances: true, Idle: 30 * time.Second, Policy: v1.Automation_AUTOMATION_AUTO},
		now:   time.Unix(1_900_000_000, 0), random: rand.New(rand.NewPCG(1, 2)), land: land, verdict: map[string]v1.PlanState{},
	}
	for i, open := range sessions {
		w.hosts = append(w.hosts, &host{ID: fmt.Sprint("mail-", i+1), Capacity: 100, open: open, percent: 100})
	}
	return w
}

func leastSessions(w *world, _ *host) *host {
	return slices.MinFunc(w.hosts, func(a, b *host) int {
		return int(float64(a.open+1)*b.weight() - float64(b.open+1)*a.weight())
	})
}

func (h *host) weight() float64 { return h.Capacity * float64(h.percent) }

func byWeight(w *world, _ *host) *host {
	var sum float64
	for _, h := range w.hosts {
		sum += h.weight()
	}
	drawn := sum * w.random.Float64()
	for _, h := range w.hosts {
		if drawn -= h.weight(); drawn < 0 {
			return h
		}
	}
	return nil
}

func atRandom(w *world, _ *host) *host  { return w.hosts[w.random.IntN(len(w.hosts))] }
func sticky(_ *world, from *host) *host { return from }
func nowhere(*world, *host) *host       { return nil }

func (w *world) run(length time.Duration) *world {
	for end := w.now.Add(length); w.now.Before(end); {
		w.step()
	}
	return w
}

func (w *world) step() {
	w.now, w.group.Nodes = w.now.Add(Every), nil
	for _, h := range w.hosts {
		if h.Sessions, h.percent = float64(h.open), 100; h.claims != nil {
			h.Sessions = *h.claims
		}
		reported := h.Node
		reported.Progress = proto.CloneOf(h.Progress)
		w.group.Nodes = append(w.group.Nodes, reported)
	}
	w.last = w.evener.Decide([]Group{w.group}, func(plan string) v1.PlanState { return w.verdict[plan] }, w.now)
	w.events = append(w.events, w.last.Events...)
	for i, s := range w.last.Steering {
		h := w.hosts[i]
		if h.percent = s.GetPercent(); s.GetOrder() != nil && h.Progress.GetAttempt() != s.GetOrder().GetAttempt() {
			h.Progress, h.old, h.round = &v1.SessionProgress{Attempt: s.GetOrder().GetAttempt()}, h.open, 0
		}
	}
	// An agent takes turns, so it also sees the clients that have come back to its node.
	const turns = 5
	for turn := range turns {
		for i, s := range w.last.Steering {
			if h, most := w.hosts[i], int(s.GetOrder().GetMost()); s.GetOrder().GetRound() != h.round && !h.busy {
				w.end(h, min((most+turn)/turns, h.old), int(s.GetOrder().GetKeep()))
				if turn == turns-1 {
					h.round = s.GetOrder().GetRound()
				}
			}
		}
	}
}

func (w *world) end(h *host, most, keep int) {
	for ; most > 0 && h.open > keep; most-- {
		h.open, h.old = h.open-1, h.old-1
		h.Progress.Ended++
		w.ends = append(w.ends, w.now)
		if to := w.land(w, h); to != nil {
			to.arrive()
		}
	}
}

func (h *host) arrive() {
	h.open++
	if h.Progress == nil {
		return
	}
	h.Progress.Arrived++
	if !h.refuses {
		h.Progress.Stayed++
	}
	if h.slow {
		h.Progress.Slow++
	}
}

func (w *world) sessions() (all []int) {
	for _, h := range w.hosts {
		all = append(all, h.open)
	}
	return all
}

// within reports whether no node differs from its share by more than 20 %, or by more than one session.
func (w *world) within() bool {
	var total, capacity float64
	for _, h := range w.hosts {
		total, capacity = total+float64(h.open), capacity+h.Capacity
	}
	return !slices.ContainsFunc(w.hosts, func(h *host) bool {
		share := total * h.Capacity / capacity
		return max(float64(h.open)-share, share-float64(h.open)) > max(0.2*share, 1)
	})
}

func (w *world) mostIn30Seconds() (most int) {
	for first, at := range w.ends {
		last, _ := slices.BinarySearchFunc(w.ends, at.Add(30*time.Second+1), time.Time.Compare)
		most = max(most, last-first)
	}
	return most
}

func (w *world) kinds() (all []string) {
	for _, e := range w.events {
		all = append(all, e.GetKind())
	}
	return all
}

// remedy returns the code of the last remedy, and those of its details.
func (w *world) remedy() (codes []string) {
	for _, u := range w.last.Uneven {
		codes = append(codes, u.GetRemedy().GetCode())
		for _, detail := range u.GetRemedy().GetDetails() {
			codes = append(codes, detail.GetCode())
		}
	}
	return codes
}
