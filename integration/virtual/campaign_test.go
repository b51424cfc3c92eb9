package virtual

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
)

// campaign chooses the seeds of one run of many schedules, and adds up their results. It is safe for
// concurrent use.
type campaign struct {
	family
	known []string
	began time.Time
	// lasts is 0 for a run with a fixed number of seeds.
	lasts    time.Duration
	progress io.Writer
	// only has the words that each story must contain.
	only []string
	// failFast ends the run at the first fault that is not known.
	failFast bool
	// figuresFile gets the measure as JSON, unless it is empty.
	figuresFile string

	mu sync.Mutex
	// seed is the next seed. left is how many schedules may still begin.
	seed, left           uint64
	played               int
	simulated, processor time.Duration
	tally                judge.Tally
	rows                 []seedFigures
	met                  map[story.Pair]bool
	faults               map[string]*finding
	shown                time.Time
}

// finding is a fault, with the schedule in which it showed earliest.
type finding struct {
	signature string
	count     int
	seed      uint64
	result    result
}

const (
	// longRun is the number of schedules from which every pair of steps must have met.
	longRun       = 500
	progressEvery = 30 * time.Second
)

var pairs = story.Pairs()

// next returns the next seed, and false if the run is over. A run with a time limit skips the seeds
// that aim at a pair that has met, until all have.
func (c *campaign) next() (uint64, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.left == 0 || c.lasts > 0 && time.Since(c.began) > c.lasts {
		return 0, false
	}
	for first := c.seed; c.skips(c.seed); c.seed++ {
		if c.seed-first > mostSkipped {
			panic(fmt.Sprintf("no story has all of %q; fix: correct ROSTER_ONLY", c.only))
		}
	}
	c.seed++
	c.left--
	return c.seed - 1, true
}

func (c *campaign) add(seed uint64, r result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.played++
	c.simulated, c.processor = c.simulated+r.Simulated, c.processor+r.Processor
	c.tally.Add(r.Tally)
	c.rows = append(c.rows, seedFiguresOf(seed, r))
	for _, pair := range r.Met {
		c.met[pair] = true
	}
	for _, v := range r.Broken {
		f := cmp.Or(c.faults[v.Signature], &finding{signature: v.Signature, seed: seed, result: r})
		if f.count++; f.count == 1 && !slices.Contains(c.known, v.Signature) {
			fmt.Fprintf(c.progress, "seed %d shows %s: %s\n", seed, v.Signature, v.Text)
			if c.lasts > 0 {
				fmt.Fprintln(c.progress, saveFound(c.draw(seed), v.Signature))
			}
			if c.failFast {
				c.left = 0
			}
		}
		c.faults[v.Signature] = f
	}
	if time.Since(c.began) > progressEvery && time.Since(c.shown) > progressEvery {
		c.shown = time.Now()
		fmt.Fprintf(c.progress, "%s: %s, %d unknown faults\n", time.Since(c.began).Round(time.Second), c.summary(), len(c.unknown()))
	}
}

func (c *campaign) summary() string {
	return fmt.Sprintf("%d schedules, %s simulated, %d of %d pairs of steps met", c.played, c.simulated.Round(time.Minute), len(c.met), len(pairs))
}

// playedTheFixedSeeds reports whether the run had exactly the schedules of the gate.
func (c *campaign) playedTheFixedSeeds() bool {
	return uint64(c.played) == c.fixed && c.seed == c.fixed+1
}

func (c *campaign) mustCoverAll() bool { return c.coversAll && c.played >= longRun }

// unknown returns the faults that no known story shows.
func (c *campaign) unknown() (all []*finding) {
	for _, signature := range slices.Sorted(maps.Keys(c.faults)) {
		if !slices.Contains(c.known, signature) {
			all = append(all, c.faults[signature])
		}
	}
	return all
}

// report prints the results. It fails the test if the schedules prove little.
func (c *campaign) report(t *testing.T) {
	var text strings.Builder
	fmt.Fprintf(&text, "%s\nin %s, with %s of processor time for each schedule\n\n", c.summary(), time.Since(c.began).Round(time.Second),
		(c.processor / time.Duration(max(1, c.played))).Round(10*time.Millisecond))
	if !exactReplay {
		fmt.Fprintln(&text, noReplay)
	}
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "RULE\tCASES JUDGED")
	for _, rule := range judge.Rules {
		fmt.Fprintf(table, "%s\t%d\n", rule, c.tally.Cases[rule])
		if c.tally.Cases[rule] == 0 && c.mustCoverAll() {
			t.Errorf("rule %s had no case to judge", rule)
		}
	}
	fmt.Fprintln(table, "\nFAULT\tSCHEDULES\tSEED\tKNOWN")
	for _, signature := range slices.Sorted(maps.Keys(c.faults)) {
		f := c.faults[signature]
		fmt.Fprintf(table, "%s\t%d\t%d\t%s\n", signature, f.count, f.seed, map[bool]string{true: "yes", false: "NO"}[slices.Contains(c.known, signature)])
	}
	must(table.Flush())
	fmt.Fprintf(c.progress, "%s\n%s", &text, excuses(c.tally, slices.Sorted(maps.Keys(judge.Excuses))))
	fmt.Fprintf(c.progress, "\n%s\n%s", losses(c.tally.Measure), worstSeeds(c.rows))
	if c.figuresFile != "" {
		if err := saveFigures(c.figuresFile, c.tally.Measure, c.rows); err != nil {
			t.Error(err)
		}
	}
	if never := slices.DeleteFunc(slices.Clone(pairs), func(p story.Pair) bool { return c.met[p] }); len(never) > 0 && c.lasts > 0 && c.mustCoverAll() && len(c.only) == 0 {
		t.Errorf("these steps never overlapped: %v", never)
	}
}

// excuses returns a table of the seconds in which some excuses were needed.
func excuses(tally judge.Tally, shown []judge.Excuse) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "EXCUSE\tSECONDS\tLIMIT\tCOUNTS")
	for _, e := range shown {
		fmt.Fprintf(table, "%s\t%d\t%s\t%s\n", e, tally.Excused[e], judge.Excuses[e].Limit, judge.Excuses[e].When)
	}
	must(table.Flush())
	return text.String()
}

func nameOf(signature string) string { return strings.ReplaceAll(signature, "/", "-") }

// mostSkipped ends the search for words that no story has.
const mostSkipped = 100_000

// skips reports whether the story of a seed lacks a wanted word. Without such words, a run with a time
// first plays the seeds that aim at pairs of steps that have not met.
func (c *campaign) skips(seed uint64) bool {
	if len(c.only) == 0 {
		return c.coversAll && c.lasts > 0 && len(c.met) < len(pairs) && c.met[story.Aim(seed)]
	}
	text := string(c.draw(seed).Format())
	return slices.ContainsFunc(c.only, func(word string) bool { return !strings.Contains(text, word) })
}
