// Package mailflow decides whether mail waits because of this node. For each [Way], it compares listings of a queue
// with the deliveries of this node and of its peers. Only new mail counts: the error of an old deferred
// message says nothing about the present.
//
// The package is pure. It must not know how a queue is read. Begin reading at History.Judge.
package mailflow

import (
	"maps"
	"slices"
	"time"

	v1 "roster/proto/roster/v1"
)

// Stage says where a message waits.
type Stage int

// The stages. Held mail is in none of them.
const (
	// Submitted mail comes from a local program, and the daemon has yet to take it.
	Submitted Stage = iota + 1
	Incoming
	Active
	Deferred
)

// Message is one message of a listing.
type Message struct {
	ID      string
	Stage   Stage
	Arrival time.Time
	// Errors has each domain of its recipients, with its last error or "".
	Errors map[string]string
}

// Deliveries is a sample of the mail that has left since the last sample.
type Deliveries struct {
	// Newest has, by route, when the newest delivered message had arrived.
	Newest map[Route]time.Time
	// Waiting has the routes of new messages that have not left yet, by id.
	Waiting map[string][]Route
	// Pause is the longest time for which the daemon waits between two deliveries on purpose.
	Pause time.Duration
}

// History is what the rule remembers of one queue.
type History struct {
	// began is when the history began. sampledFrom is since when deliveries are seen, or zero.
	began, sampledFrom time.Time
	pause              time.Duration
	// routes has the messages that were seen waiting, by id.
	routes map[string]sampled

	// The last listing: its time, its messages that are not deferred, and its new mail that has not left.
	listed   time.Time
	waiting  map[string]Message
	failures []failure
	// unmoved has, for each stage with messages, since when none has left it.
	unmoved map[Stage]time.Time
	// tried is when the newest message arrived that the daemon has tried.
	tried time.Time

	// delivered has the samples, by domain. reached also has weaker signs that a route works.
	delivered map[string]time.Time
	reached   map[Route]time.Time
	questions map[string]question
}

// sampled has the routes of a message, and when it was seen waiting.
type sampled struct {
	routes []Route
	at     time.Time
}

// failure is a new message that has not reached a domain.
type failure struct {
	Route
	text    string
	place   place
	arrival time.Time
}

// question is a domain that fails here or on a peer.
type question struct {
	// asked is when the agent heard of it.
	asked time.Time
	// answered and confirmed are when it first and last heard that peer delivers there.
	answered, confirmed time.Time
	peer                string
}

// New returns a history in which only mail counts that arrives from now on, or waits untried.
func New(now time.Time) *History {
	return &History{began: now, routes: map[string]sampled{}, delivered: map[string]time.Time{}, reached: map[Route]time.Time{}}
}

// Sampled adds deliveries.
func (h *History) Sampled(now time.Time, d Deliveries) {
	if h.sampledFrom.IsZero() {
		h.sampledFrom = now
	}
	h.pause = d.Pause
	for id, routes := range d.Waiting {
		h.routes[id] = sampled{routes, now}
	}
	for route, arrival := range d.Newest {
		h.noteAttempt(now, arrival)
		h.noteReached(route, arrival)
		if route.Way.Kind != Filter {
			raise(h.delivered, route.Domain, arrival)
		}
	}
}

// noteReached notes a sign that a route works.
func (h *History) noteReached(r Route, at time.Time) {
	raise(h.reached, r, at)
	if r.Way.Kind != Filter {
		raise(h.reached, Route{Domain: r.Domain}, at)
	}
}

// NotSampled says that deliveries may have gone unseen.
func (h *History) NotSampled() { h.sampledFrom = time.Time{} }

// Heard replaces what the members say about peers.
func (h *History) Heard(now time.Time, domains []*v1.FailingDomain) {
	next := map[string]question{}
	for _, d := range domains {
		q, known := h.questions[d.GetDomain()]
		if !known {
			q.asked = now
		}
		if q.peer == "" {
			q.answered = now
		}
		// A stall does not end at once because the peer restarts, or fails one message.
		if d.GetDeliveredBy() != "" {
			q.peer, q.confirmed = d.GetDeliveredBy(), now
		} else if now.Sub(q.confirmed) > endsAfter {
			q.peer = ""
		}
		next[d.GetDomain()] = q
	}
	h.questions = next
}

// Listed adds a listing.
func (h *History) Listed(now time.Time, all []Message) {
	h.noteProgress(now, all)
	h.listed, h.waiting, h.failures = now, map[string]Message{}, nil
	unmoved, read := map[Stage]time.Time{}, places{}
	for _, m := range all {
		if m.Stage != Deferred {
			h.waiting[m.ID] = m
		}
		// After a reload, Postfix puts the messages that it was delivering back for a minute or more.
		if putBack := m.Stage == Incoming && !m.Arrival.After(h.tried); putBack {
			continue
		}
		since, known := h.unmoved[m.Stage]
		if !known {
			since = now
		}
		unmoved[m.Stage] = since
		if m.Arrival.After(h.began) && now.Sub(m.Arrival) < newFor {
			h.noteFailures(now, m, read)
		}
	}
	h.unmoved = unmoved
	maps.DeleteFunc(h.delivered, func(_ string, t time.Time) bool { return now.Sub(t) > newFor })
	maps.DeleteFunc(h.reached, func(_ Route, t time.Time) bool { return now.Sub(t) > newFor })
	maps.DeleteFunc(h.routes, func(id string, s sampled) bool {
		_, mayLeave := h.waiting[id]
		return now.Sub(s.at) > newFor && !mayLeave
	})
}

// routeOf returns the route of a message to one of its domains. Its way is unknown if no sample had the message.
func (h *History) routeOf(m Message, domain string) Route {
	seen := h.routes[m.ID]
	i := slices.IndexFunc(seen.routes, func(r Route) bool { return r.Domain == domain })
	if isReusedID := seen.at.Before(m.Arrival); i < 0 || isReusedID {
		return Route{Domain: domain}
	}
	return seen.routes[i]
}

// noteProgress compares a listing with the one before.
func (h *History) noteProgress(now time.Time, all []Message) {
	stages := make(map[string]Stage, len(all))
	for _, m := range all {
		stages[m.ID] = m.Stage
		if m.Stage == Active || m.Stage == Deferred {
			h.noteAttempt(now, m.Arrival)
		}
	}
	for id, was := range h.waiting {
		stage, stays := stages[id]
		if stage != was.Stage {
			delete(h.unmoved, was.Stage)
		}
		// A listing can miss a message on its way to Active, so only one from there has surely left.
		if !stays && was.Stage == Active {
			for domain := range was.Errors {
				h.noteReached(h.routeOf(was, domain), now)
			}
		}
	}
}

func (h *History) noteAttempt(now, arrival time.Time) {
	if arrival.After(h.tried) && !arrival.After(now) {
		h.tried = arrival
	}
}

func (h *History) noteFailures(now time.Time, m Message, read places) {
	hangs := m.Stage == Active && now.Sub(m.Arrival) > attemptTakes+h.pause
	if m.Stage != Deferred && !hangs {
		return
	}
	for domain, text := range m.Errors {
		route, where := h.routeOf(m, domain), read.of(text)
		if where.showsThatWayWorks(route.Way) {
			h.noteReached(route, m.Arrival)
		} else {
			h.failures = append(h.failures, failure{Route: route, text: text, place: where, arrival: m.Arrival})
		}
	}
}

func raise[K comparable](times map[K]time.Time, key K, to time.Time) {
	if to.After(times[key]) {
		times[key] = to
	}
}
