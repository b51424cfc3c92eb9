package queue

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	v1 "roster/proto/roster/v1"
)

// retrySite is a queue with a keeper. A message leaves at a retry if leaves says so. One whose id begins with
// "far" is for another site.
type retrySite struct {
	*Keeper
	queue  listing
	leaves func(id string) bool
	// asked counts the calls of Retry, by id.
	asked map[string]int
}

func newRetrySite() *retrySite {
	s := &retrySite{asked: map[string]int{}, leaves: func(string) bool { return false }}
	s.Keeper = New(Config{Retrier: s})
	s.Observe(State{Running: true, MayAct: true})
	return s
}

func (s *retrySite) Retry(_ context.Context, id string) (bool, error) {
	s.asked[id]++
	if strings.HasPrefix(id, "far") {
		return false, nil
	}
	if s.leaves(id) {
		s.queue.entries = slices.DeleteFunc(slices.Clone(s.queue.entries), func(e entry) bool { return e.id == id })
	}
	return true, nil
}

func (s *retrySite) add(name string, count int) {
	for i := range count {
		s.queue.entries = append(s.queue.entries, entry{id: fmt.Sprint(name, i), arrival: time.Now().Unix(), deferred: true})
	}
}

// run lists the queue each second, and returns the number of calls of Retry.
func (s *retrySite) run(t *testing.T, long time.Duration) (calls int) {
	clear(s.asked)
	for range long / time.Second {
		time.Sleep(time.Second) // in virtual time
		s.retry(t.Context(), s.stateNow(), s.queue)
	}
	for _, n := range s.asked {
		calls += n
	}
	return calls
}

func TestOnlyNewDeferredMailIsRetriedAndNotForLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, now := newRetrySite(), time.Now().Unix()
		s.add("full", 1)
		s.add("far", 1)
		s.queue.entries = append(s.queue.entries,
			entry{id: "held", arrival: now, held: true}, entry{id: "active", arrival: now, delivering: true},
			entry{id: "old", arrival: now - 3600, deferred: true}, entry{arrival: now, deferred: true})
		s.run(t, time.Hour)
		if len(s.asked) != 2 || s.asked["full0"] != 13 || s.asked["far0"] != 1 || len(s.retries.next) > 0 {
			t.Errorf("asked for %v, and remembers %v", s.asked, s.retries.next)
		}
	})
}

func TestADeadServerGetsFewRetriesAndALongQueueLeavesSoonAfterItsRepair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRetrySite()
		s.add("full", 30)
		s.add("new", 1000)
		if calls := s.run(t, time.Minute); calls > fewestRetries*int(time.Minute/shortestPause) {
			t.Errorf("a dead server got %d retries in a minute", calls)
		}
		s.leaves = func(id string) bool { return strings.HasPrefix(id, "new") }
		if calls := s.run(t, 4*shortestPause); calls > 10+50+2*mostRetries {
			t.Errorf("four rounds had %d retries", calls)
		}
		if s.run(t, longestPause); len(s.queue.entries) != 30 {
			t.Errorf("%d messages are left", len(s.queue.entries))
		}
	})
}

func TestOnlyAnAgentThatMayActRetriesMail(t *testing.T) {
	for name, c := range map[string]struct {
		goal          decide.Goal
		blocked       decide.Restraint
		changedConfig string
		retries       bool
	}{
		"it may act":          {goal: decide.Goal{Known: true}, retries: true},
		"it has no goal":      {},
		"it observes":         {goal: decide.Goal{Known: true}, blocked: decide.Restraint{Observe: true}},
		"it is frozen":        {goal: decide.Goal{Known: true}, blocked: decide.Restraint{Why: "a freeze"}},
		"the queue is kept":   {goal: decide.Goal{Known: true, KeepsQueue: true}},
		"a reload is missing": {goal: decide.Goal{Known: true}, changedConfig: "main.cf"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newRetrySite()
			s.c.ChangedConfig = func() string { return c.changedConfig }
			smtp := decide.Service{Name: "smtp-inbound", Claim: &v1.ServiceClaim{LocalQueue: true}, Asked: decide.Request{Blocked: c.blocked}}
			watcher{s.Keeper}.Follow(decide.Daemon{Goal: c.goal, Seen: daemon.Observation{Running: true}, Services: []decide.Service{smtp}}, nil)
			s.add("new", 1)
			if calls := s.run(t, time.Minute); (calls > 0) != c.retries {
				t.Errorf("%s: %d retries", name, calls)
			}
		})
	}
}
