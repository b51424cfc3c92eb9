package virtual

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/require"
	"roster/integration/virtual/internal/story"
)

// The same day is played with and without rebalance_sessions. docs/reference/performance.md has the figures.
func TestADayHasLessOverloadIfSessionsAreEvenedOut(t *testing.T) {
	require.Slow(t)
	day := readStory(t, "testdata/day.story")
	plain := day
	plain.Topologies = slices.Clone(day.Topologies)
	plain.Topologies[0].Source = bytes.ReplaceAll(day.Topologies[0].Source, []byte(", rebalance_sessions: true"), nil)

	var with, without result
	var players sync.WaitGroup
	dir := scratch(t)
	players.Go(func() { with = mustPlay(t, day, dir) })
	players.Go(func() { without = mustPlay(t, plain, dir) })
	players.Wait()

	reportDay(t, "without the key", without)
	reportDay(t, "with the key", with)
	if with.timeOf("overfull") >= without.timeOf("overfull") {
		t.Error("the key relieves no node")
	}
}

func reportDay(t *testing.T, name string, r result) {
	t.Logf("%s: nodes were overloaded for %.1f minutes, and the sessions uneven for %.1f; %d sessions ended to even them out",
		name, r.timeOf("overfull").Minutes(), r.timeOf("sessions uneven").Minutes(), r.Tally.Measure.GivenUp)
	for _, v := range r.Broken {
		t.Errorf("%s:\n%s", name, r.timeline(v.At, shownLines))
	}
}

// timeOf adds up the times of the sightings that begin with some words.
func (r result) timeOf(words string) (sum time.Duration) {
	for _, s := range r.Seen {
		if !strings.HasPrefix(s.Text, words) {
			continue
		}
		if s.Until == story.Forever {
			s.Until = r.Lasted
		}
		sum += s.Until - s.From
	}
	return sum
}
