package virtual

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
)

// journal records what happens in a world. It is safe for concurrent use.
type journal struct {
	mu        sync.Mutex
	history   judge.History
	lines     []line
	sightings []sighting
	// broken has the violations that need no judge.
	broken []judge.Violation
	// active counts the steps in effect. met has the pairs that were in effect together.
	active map[story.Verb]int
	met    map[story.Pair]bool
}

// line is one line of the timeline.
type line struct {
	at        time.Time
	who, text string
}

func newJournal(h judge.History) *journal {
	return &journal{history: h, active: map[story.Verb]int{}, met: map[story.Pair]bool{}}
}

// note records a fact for the judge.
func (j *journal) note(f judge.Fact) {
	j.mu.Lock()
	defer j.mu.Unlock()
	f.At = time.Now()
	j.history.Facts = append(j.history.Facts, f)
}

// say adds a line to the timeline.
func (j *journal) say(who, format string, args ...any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lines = append(j.lines, line{time.Now(), who, fmt.Sprintf(format, args...)})
}

// last returns the last lines of the timeline.
func (j *journal) last(n int) (text string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, l := range j.lines[max(0, len(j.lines)-n):] {
		text += l.text + "\n"
	}
	return text
}

func (j *journal) breaks(signature, format string, args ...any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !slices.ContainsFunc(j.broken, func(v judge.Violation) bool { return v.Signature == signature }) {
		j.broken = append(j.broken, judge.Violation{At: time.Now(), Signature: signature, Text: fmt.Sprintf(format, args...)})
	}
}

// inEffect records that a step has an effect from now on. The caller calls end when that is over.
func (j *journal) inEffect(verb story.Verb) (end func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for other, count := range j.active {
		if count > 0 && other != verb {
			j.met[story.Pair{min(verb, other), max(verb, other)}] = true
		}
	}
	j.active[verb]++
	return func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.active[verb]--
	}
}

// result judges the history. zero is the time from which steps count.
func (j *journal) result(zero time.Time) (r result) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.history.Began = zero
	broken, tally := judge.Verdict(j.history)
	r.Tally, r.Seen = tally, j.seenSince(zero)
	for _, v := range append(broken, j.broken...) {
		r.Broken = append(r.Broken, violation{v.At.Sub(zero), v.Signature, v.Text})
	}
	slices.SortStableFunc(r.Broken, func(a, b violation) int { return cmp.Compare(a.At, b.At) })
	for _, l := range j.lines {
		if !l.at.Before(zero) {
			r.Timeline = append(r.Timeline, moment{l.at.Sub(zero), l.who, l.text})
		}
	}
	for pair := range j.met {
		r.Met = append(r.Met, pair)
	}
	return r
}
