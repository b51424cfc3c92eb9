// Package virtual runs whole clusters in virtual time. Members, Raft, disks, sessions and agents
// are real. The network, the hosts, their clients and the operator are simulated.
//
// Package story says what happens and when. A world plays that, and package judge then checks what
// hosts and clients have seen. The order of goroutines is still random, so a story that failed may
// need several runs to fail again. Begin reading at run. docs/develop/simulation.md is the manual.
package virtual

import (
	"errors"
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
)

const (
	// fixedSchedules is how many schedules run without ROSTER_SIMULATION_TIME.
	fixedSchedules = 50
	// tries is how often a story is played until it counts as passing.
	tries = 8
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

// The stories in testdata/stories break no rule at all.
func TestStories(t *testing.T) {
	skipIfShort(t)
	dir := scratch(t)
	for path, s := range stories(t, "stories") {
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			if r := mustPlay(t, s, dir); len(r.Broken) > 0 {
				t.Errorf("%s:\n%s", path, r.timeline(r.Broken[len(r.Broken)-1].At, shownLines))
			}
		})
	}
}

// Each story in testdata/known shows the faults that it names, and no unknown one.
func TestKnownStoriesFail(t *testing.T) {
	skipIfShort(t)
	dir, known := scratch(t), knownFaults(t)
	for path, s := range stories(t, "known") {
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			missing := slices.Clone(s.Breaks)
			for try := 0; try < tries && len(missing) > 0; try++ {
				r := mustPlay(t, s, dir)
				for _, v := range r.Broken {
					if missing = slices.DeleteFunc(missing, func(m string) bool { return m == v.Signature }); !slices.Contains(known, v.Signature) {
						t.Fatalf("%s has an unknown fault:\n%s", path, r.timeline(v.At, shownLines))
					}
				}
			}
			if len(missing) > 0 || len(s.Breaks) == 0 {
				t.Errorf("%s no longer breaks %v; fix: remove those lines, and move a story without `breaks` to testdata/stories", path, missing)
			}
		})
	}
}

// Without variables, this plays the seeds 1 to 50. ROSTER_SIMULATION_TIME plays new seeds for that
// time. ROSTER_SEED is the first seed, and ROSTER_SCHEDULES the number of schedules.
func TestRandomSchedulesKeepEveryPromise(t *testing.T) {
	skipIfShort(t)
	c := newCampaign(t)
	dir, single := scratch(t), c.left == 1
	var players sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		players.Go(func() {
			for seed, more := c.next(); more; seed, more = c.next() {
				s := story.Draw(seed)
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
}

func newCampaign(t *testing.T) *campaign {
	c := &campaign{known: knownFaults(t), began: time.Now(), met: map[story.Pair]bool{}, faults: map[string]*finding{}, progress: os.Stdout}
	c.only = strings.Fields(os.Getenv("ROSTER_ONLY"))
	first, count := uint64(1), uint64(fixedSchedules)
	if text := os.Getenv("ROSTER_SIMULATION_TIME"); text != "" {
		var err error
		if c.lasts, err = time.ParseDuration(text); err != nil || c.lasts <= 0 {
			t.Fatalf("the time of the simulation is %q; fix: write a duration, as in `make simulation TIME=10m`", text)
		}
		first, count = uint64(c.began.Unix())*1000, 1<<62
	}
	c.seed, c.left = number(t, "ROSTER_SEED", first), number(t, "ROSTER_SCHEDULES", count)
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
	mostShrunk = 5
	// failedFolder gets the stories that fail. Git ignores it.
	failedFolder = "testdata/failed"
)

// reportUnknown fails the test for each fault that is not known. It shrinks and saves their stories.
func reportUnknown(t *testing.T, c *campaign, dir string) {
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	var shrinking sync.WaitGroup
	for i, f := range c.unknown() {
		shrinking.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			s, r := story.Draw(f.seed), f.result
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
			t.Errorf("seed %d breaks %s:\n%s%s", f.seed, f.signature, r.timeline(v.At, shownLines), saveFailed(s, f.seed, r, v))
		})
	}
	shrinking.Wait()
}

// saveFailed writes a story file, and returns how to play it. It writes the timeline too, since a rare
// order of goroutines may not come again.
func saveFailed(s story.Story, seed uint64, r result, v violation) string {
	s.Comment, s.Breaks = fmt.Sprintf("From seed %d.", seed), []string{v.Signature}
	path := filepath.Join(failedFolder, fmt.Sprintf("%s.story", nameOf(v.Signature)))
	if err := os.MkdirAll(failedFolder, 0o755); err != nil {
		return err.Error()
	}
	if err := errors.Join(os.WriteFile(path, s.Format(), 0o644), os.WriteFile(path+".log", []byte(r.wholeTimeline()), 0o644)); err != nil {
		return err.Error()
	}
	return fmt.Sprintf("saved as integration/virtual/%s. To play it:\n  ROSTER_STORY=%[1]s go test -count=1 -v -run OneStory ./integration/virtual", path)
}
