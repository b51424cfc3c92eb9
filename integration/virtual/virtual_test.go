// Package virtual runs whole clusters in virtual time. Members, Raft, disks, sessions and agents
// are real. The network, the hosts, their clients and the operator are simulated.
//
// Package story says what happens and when. A world plays that, and package judge then checks what
// hosts and clients have seen. With scripts/simulate.sh, a story gives the same run each time.
// Begin reading at run. docs/develop/simulation.md is the manual.
package virtual

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
)

// family is a way to draw stories from seeds.
type family struct {
	// test is the word that chooses its test.
	test string
	draw func(seed uint64) story.Story
	// fixed is how many schedules run without ROSTER_SIMULATION_TIME.
	fixed uint64
	// avoidable is the recorded number of avoidable client-seconds in those schedules.
	avoidable float64
	// coversAll is true if a long search must reach each rule and each pair of steps.
	coversAll bool
}

var (
	shortSchedules = family{test: "Random", draw: story.Draw, fixed: 50, avoidable: 375, coversAll: true}
	longSchedules  = family{test: "LongSchedules", draw: story.DrawLong, fixed: 30, avoidable: 229}
)

func skipIfShort(t *testing.T) {
	if testing.Short() {
		t.Skip("the simulation is long: run it without -short")
	}
}

// stories returns the story files of a folder in testdata, by path.
func stories(t *testing.T, folder string) map[string]story.Story {
	paths, err := filepath.Glob(filepath.Join("testdata", folder, "*.story"))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]story.Story{}
	for _, path := range paths {
		all[path] = readStory(t, path)
	}
	return all
}

// knownFaults returns the signatures that the known stories show.
func knownFaults(t *testing.T) (known []string) {
	for _, s := range stories(t, "known") {
		known = append(known, s.Breaks...)
	}
	return known
}

func mustPlay(t *testing.T, s story.Story, dir string) result {
	r, err := play(s, dir)
	if err != nil {
		t.Error(err)
	}
	return r
}

// Each story meets its expectations, and breaks exactly the rules that it names.
func TestStories(t *testing.T) {
	skipIfShort(t)
	dir := scratch(t)
	for path, s := range stories(t, "*") {
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			r := mustPlay(t, s, dir)
			for _, v := range r.Broken {
				if !slices.Contains(s.Breaks, v.Signature) {
					t.Errorf("%s:\n%s", path, r.timeline(v.At, shownLines))
				}
			}
			for _, signature := range s.Breaks {
				if _, shown := r.find(signature); !shown {
					t.Errorf("%s no longer breaks %s; fix: remove that line, and move a story without `breaks` to testdata/stories", path, signature)
				}
			}
		})
	}
}

func TestOnlyKnownStoriesNameFaults(t *testing.T) {
	for path, s := range stories(t, "*") {
		known := filepath.Base(filepath.Dir(path)) == "known"
		if known != (len(s.Breaks) > 0) {
			t.Errorf("%s is in the wrong folder; fix: keep exactly the stories with `breaks` in testdata/known", path)
		}
	}
}

func TestRandomSchedulesKeepEveryPromise(t *testing.T) { playSchedules(t, shortSchedules) }

func TestLongSchedulesKeepEveryPromise(t *testing.T) { playSchedules(t, longSchedules) }

// playSchedules plays the fixed seeds of a family. ROSTER_SIMULATION_TIME plays new seeds for that
// time. ROSTER_SEED is the first seed, and ROSTER_SCHEDULES the number of schedules. ROSTER_FIGURES names a
// file for the measure.
func playSchedules(t *testing.T, f family) {
	skipIfShort(t)
	c := newCampaign(t, f)
	dir, single := scratch(t), c.left == 1
	var players sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		players.Go(func() {
			for seed, more := c.next(); more; seed, more = c.next() {
				s := c.draw(seed)
				r := mustPlay(t, s, dir)
				if c.add(seed, r); single {
					t.Logf("\n%s\n%s", s.Format(), r.wholeTimeline())
				}
			}
		})
	}
	players.Wait()
	c.report(t)
	reportUnknown(t, c, dir)
	if exactReplay && c.playedTheFixedSeeds() {
		if err := compareAvoidable(figuresOf(c.tally.Measure).Avoidable, f.avoidable); err != nil {
			t.Error(err)
		}
	}
}

func newCampaign(t *testing.T, f family) *campaign {
	c := &campaign{family: f, began: time.Now(), met: map[story.Pair]bool{}, faults: map[string]*finding{}, progress: os.Stdout, tally: judge.NewTally()}
	c.failFast = flag.Lookup("test.failfast").Value.String() == "true"
	c.only = strings.Fields(os.Getenv("ROSTER_ONLY"))
	c.figuresFile = os.Getenv("ROSTER_FIGURES")
	first, count := uint64(1), f.fixed
	if text := os.Getenv("ROSTER_SIMULATION_TIME"); text != "" {
		var err error
		if c.lasts, err = time.ParseDuration(text); err != nil || c.lasts <= 0 {
			t.Fatalf("the time of the simulation is %q; fix: write a duration, as in `make simulation TIME=10m`", text)
		}
		first, count = uint64(c.began.Unix())*1000, 1<<62
	}
	c.seed, c.left = number(t, "ROSTER_SEED", first), number(t, "ROSTER_SCHEDULES", count)
	if isGate := c.seed == 1 && c.left == f.fixed; !isGate { // in the gate, a known signature could hide a new fault
		c.known = knownFaults(t)
	}
	return c
}

func number(t *testing.T, variable string, otherwise uint64) uint64 {
	text := os.Getenv(variable)
	if text == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s is %q; fix: write a whole number", variable, text)
	}
	return n
}

const (
	// shownLines is how many lines of a timeline are shown, beside the steps.
	shownLines = 30
	// mostShrunk is how many faults of one run are shrunk.
	mostShrunk  = 5
	foundFolder = "testdata/found"
)

// reportUnknown fails the test for each fault that is not known. A search also shrinks and saves their stories.
func reportUnknown(t *testing.T, c *campaign, dir string) {
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	var shrinking sync.WaitGroup
	for i, f := range c.unknown() {
		if c.lasts == 0 {
			v, _ := f.result.find(f.signature)
			t.Errorf("seed %d breaks %s:\n%sTo play it:\n  ROSTER_SEED=%[1]d ROSTER_SCHEDULES=1 scripts/simulate.sh -v -run %[4]s", f.seed, f.signature, f.result.timeline(v.At, shownLines), c.test)
			continue
		}
		shrinking.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			s, r := c.draw(f.seed), f.result
			if uint64(i) < number(t, "ROSTER_SHRINK", mostShrunk) {
				fmt.Fprintf(c.progress, "shrinking the %d steps of seed %d, which breaks %s\n", len(s.Steps), f.seed, f.signature)
				first, _ := r.find(f.signature)
				s = story.Shrink(s, first.At, func(shorter story.Story) bool {
					again := mustPlay(t, shorter, dir)
					_, fails := again.find(f.signature)
					if fails {
						r = again
					}
					return fails
				})
			}
			v, _ := r.find(f.signature)
			t.Errorf("seed %d breaks %s:\n%s%s", f.seed, f.signature, r.timeline(v.At, shownLines), saveFound(s, f.signature))
		})
	}
	shrinking.Wait()
}

// saveFound writes the story of a fault that a search has found, and returns how to play it.
// TestStories fails from then on, until the fault is fixed or known.
func saveFound(s story.Story, signature string) string {
	s.Comment = fmt.Sprintf("A search has found %s.", signature)
	path := filepath.Join(foundFolder, fmt.Sprintf("%s-%d.story", nameOf(signature), s.Cluster.Seed))
	if err := errors.Join(os.MkdirAll(foundFolder, 0o755), os.WriteFile(path, s.Format(), 0o644)); err != nil {
		return err.Error()
	}
	return fmt.Sprintf("saved as integration/virtual/%s. To play it:\n  ROSTER_STORY=%[1]s scripts/simulate.sh -v -run OneStory", path)
}
