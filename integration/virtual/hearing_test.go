package virtual

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/proto/pause"
)

// noSubscription makes each process of a host deaf.
const noSubscription fault = "cannot subscribe"

// natsAway makes a host's process deaf while it lasts. A process that starts meanwhile stays deaf.
const natsAway fault = "cannot reach NATS"

// ConnectsLater is false in a story with NATS.
func (s subscriber) ConnectsLater(context.Context) bool {
	return !slices.ContainsFunc(s.d.h.w.story.Steps, func(step story.Step) bool { return step.How() == "nats" })
}

func deaf(pid int64) fault { return fault(fmt.Sprint("process ", pid, " is deaf")) }

// markerStore is what the part hearing keeps in one store.
type markerStore struct {
	marker, lock, holder string
	locks                int
}

// subscription is the state of a host for that part.
type subscription struct {
	// cached is the marker in the cache of the process cachedBy.
	cached   string
	cachedBy int64
	// record is the agent's file.
	record []byte
}

// deafen makes processes deaf. Those that still run at its end recover.
func (w *world) deafen(s story.Step) {
	faults := map[string]fault{}
	w.during(func() { w.lasts(s) }, func(n int) {
		for _, id := range s.Targets {
			h := w.host(id)
			if s.How() == "nats" { // no new process helps, so the judge allows none
				h.faults[natsAway] += n
				continue
			}
			if n > 0 {
				h.combined().note(judge.Deafened)
				faults[id] = deaf(h.combined().pid())
			}
			if s.How() == "also-new" {
				faults[id] = noSubscription
			}
			h.faults[faults[id]] += n
		}
	})
}

// subscribing is a combined driver for which the agent runs the real part hearing. The agent's package
// mailserver/simulated describes its methods.
type subscribing struct {
	combined
	observe func(*daemon.Observation)
	repair  func(context.Context)
}

func (s *subscribing) RepairWith(observe func(*daemon.Observation), repair func(context.Context)) {
	s.observe, s.repair = observe, repair
}

func (s *subscribing) Subscriber() any {
	p := subscriber{d: s.combined[0], all: s.combined}
	p.d.h.w.locked(func() { p.pid = s.pid() })
	return p
}

func (s *subscribing) LoadRecord() (record []byte) {
	h := s.combined[0].h
	h.w.locked(func() { record = h.subscription.record })
	return record
}

func (s *subscribing) SaveRecord(record []byte) {
	h := s.combined[0].h
	h.w.locked(func() { h.subscription.record = record })
}

func (s *subscribing) Observe(ctx context.Context) (daemon.Observation, error) {
	o, err := s.combined.Observe(ctx)
	s.observe(&o)
	return o, err
}

func (s *subscribing) Set(ctx context.Context, want daemon.Set) error {
	err := s.combined.Set(ctx, want)
	if err == nil {
		s.repair(ctx)
	}
	return err
}

// replacementTakes is the time until the old process has ended. The ports stay open.
const replacementTakes = 15 * time.Second

func (s subscriber) Replace(ctx context.Context) error {
	h := s.d.h
	s.all.note(judge.Replaces)
	defer s.all.note(judge.Replaced)
	h.w.log.happens("replaced", h.ID)
	pause.For(ctx, replacementTakes)
	return s.do(func(*markerStore) error {
		var oldEnded chan struct{}
		ended := make(chan struct{})
		for _, d := range s.all {
			if d.running {
				oldEnded = d.ended
				d.pid, d.ended = s.pid+100, ended
				d.dropSessions(len(d.sessions))
			}
		}
		if h.has(natsAway) {
			h.faults[deaf(s.pid+100)]++
		}
		close(oldEnded)
		return nil
	})
}

var errStoreLost = errors.New("its store has failed")

// subscriber is the process with the services all. d is the first of them.
type subscriber struct {
	d   *mailDaemon
	all combined
	pid int64
}

// do runs a call of the process's API with the world locked.
func (s subscriber) do(call func(*markerStore) error) error {
	return driver{s.d}.do(func(d *mailDaemon) error {
		switch {
		case s.pid == 0 || s.pid != d.h.combined().pid():
			return errGone
		case d.lacksStore() || d.suffers(hung):
			return errStoreLost
		}
		markers := d.h.w.markers
		markers[d.store()] = cmp.Or(markers[d.store()], new(markerStore))
		return call(markers[d.store()])
	})
}

func (s subscriber) ID() string { return fmt.Sprint(s.pid) }

func (subscriber) LostStore(err error) bool { return errors.Is(err, errStoreLost) }

func (s subscriber) Marker(_ context.Context, first string) (stored, cached string, err error) {
	err = s.do(func(store *markerStore) error {
		store.marker = cmp.Or(store.marker, first)
		own := &s.d.h.subscription
		if own.cachedBy != s.pid || !s.d.h.has(deaf(s.pid), noSubscription, natsAway) {
			own.cached, own.cachedBy = store.marker, s.pid
		}
		stored, cached = store.marker, own.cached
		return nil
	})
	return stored, cached, err
}

func (s subscriber) Change(_ context.Context, text string) error {
	return s.do(func(store *markerStore) error {
		store.marker, s.d.h.subscription.cachedBy = text, 0
		return nil
	})
}

func (s subscriber) EmptyCaches(context.Context) error {
	return s.do(func(*markerStore) error {
		s.d.h.subscription.cachedBy = 0
		s.d.h.w.log.happens("emptied", s.d.h.ID)
		return nil
	})
}

func (s subscriber) ReadLock(context.Context) (id, node string, err error) {
	err = s.do(func(store *markerStore) error {
		id, node = store.lock, store.holder
		return nil
	})
	return id, node, err
}

func (s subscriber) CreateLock(_ context.Context, node string) (id string, err error) {
	err = s.do(func(store *markerStore) error {
		if store.lock != "" {
			return errors.New("the lock exists")
		}
		store.locks++
		id = fmt.Sprint(store.locks)
		store.lock, store.holder = id, node
		return nil
	})
	return id, err
}

func (s subscriber) DeleteLock(_ context.Context, id string) error {
	return s.do(func(store *markerStore) error {
		if store.lock == id {
			store.lock, store.holder = "", ""
		}
		return nil
	})
}
