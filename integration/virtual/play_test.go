package virtual

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/proto/enum"
)

// result is what one run of a story has shown.
type result struct {
	Broken   []violation
	Tally    judge.Tally
	Met      []story.Pair
	Timeline []moment
	Seen     []story.Sighting
	// Digest is equal for two runs in which the same happened.
	Digest string
	// Simulated is the virtual time. Processor is the processor time that it took.
	Simulated, Processor time.Duration
	// Lasted is the virtual time since the steps began.
	Lasted time.Duration
}

// violation and moment count their times as steps do.
type violation struct {
	At              time.Duration
	Signature, Text string
}

type moment struct {
	At        time.Duration
	Who, Text string
}

func (r result) find(signature string) (violation, bool) {
	i := slices.IndexFunc(r.Broken, func(v violation) bool { return v.Signature == signature })
	if i < 0 {
		return violation{}, false
	}
	return r.Broken[i], true
}

// timeline returns what happened until a time, with the violations. Of what others than the steps
// did, it shows only the end.
func (r result) timeline(until time.Duration, most int) string {
	all := slices.Clone(r.Timeline)
	for _, v := range r.Broken {
		all = append(all, moment{v.At, "BROKEN", v.Signature + ": " + v.Text})
	}
	all = slices.DeleteFunc(all, func(m moment) bool { return m.At > until })
	slices.SortStableFunc(all, func(a, b moment) int { return cmp.Compare(a.At, b.At) })
	var text strings.Builder
	for i, m := range all {
		if m.Who == "step" || len(all)-i <= most {
			fmt.Fprintf(&text, "%7.1fs  %-7s  %s\n", m.At.Seconds(), m.Who, m.Text)
		}
	}
	return text.String()
}

func (r result) wholeTimeline() string { return r.timeline(r.Simulated, len(r.Timeline)+len(r.Broken)) }

// run plays a story in this process.
func run(t *testing.T, s story.Story, dir string) (r result) {
	cryptotest.SetGlobalRandom(t, s.Cluster.Seed)
	synctest.Test(t, func(*testing.T) {
		began, w := time.Now(), newWorld(s, dir)
		w.collectGarbage()
		w.begin()
		var writes *writer
		if s.Cluster.Writes {
			writes = w.startWriter()
		}
		zero := time.Now()
		w.log.say("status", "%s", enum.Word(w.lastStatus().GetState()))
		w.play()
		w.settle(zero)
		if writes != nil {
			writes.end()
		}
		r = w.log.result(zero)
		r.Simulated, r.Lasted, r.Digest = time.Since(began), time.Since(zero), w.digest()
		r.Broken = append(r.Broken, unmet(s, r)...)
		w.stop()
	})
	return r
}

// resultFile names the variable with which play asks TestOneStory for its result.
const resultFile = "ROSTER_STORY_RESULT"

// play plays a story in a process of its own. So a panic or a deadlock is a result like any other.
func play(s story.Story, parent string) (r result, err error) {
	dir, err := os.MkdirTemp(parent, "")
	if err != nil {
		return r, err
	}
	defer func() { _ = os.RemoveAll(dir) }() // files that remain do no harm
	in, out := filepath.Join(dir, "story"), filepath.Join(dir, "result")
	if err := os.WriteFile(in, s.Format(), 0o600); err != nil {
		return r, err
	}
	// Without preemption, a process in an endless loop would not notice a time limit of its own.
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, os.Args[0], "-test.run=^TestOneStory$")
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGQUIT) }
	// Two runs with one seed draw the same names for temporary files, so each has its own folder.
	cmd.Env = slices.Concat(os.Environ(), playerSettings(s), []string{"ROSTER_STORY=" + in, resultFile + "=" + out, "TMPDIR=" + dir})
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		return r, err
	}
	if r.Processor = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(); err != nil {
		r.Broken = []violation{{Signature: "crash/process", Text: string(bytes.TrimSpace(output[:min(len(output), 6000)]))}}
		return r, nil
	}
	text, err := os.ReadFile(out)
	if err == nil {
		processor := r.Processor
		err = json.Unmarshal(text, &r)
		r.Processor = processor
	}
	return r, err
}

// scratch returns a folder in memory, if the machine allows it. A story writes to
// its disks thousands of times, and virtual time waits for these writes.
func scratch(t *testing.T) string {
	if dir, err := os.MkdirTemp("/dev/shm", "roster-virtual-"); err == nil {
		t.Cleanup(func() { _ = os.RemoveAll(dir) }) // files that remain do no harm
		return dir
	}
	return t.TempDir()
}

// ROSTER_STORY names the story file, from this folder or from the root of the repository. With -v,
// the test prints its whole timeline.
func TestOneStory(t *testing.T) {
	path := cmp.Or(os.Getenv("ROSTER_STORY"), "testdata/stories/planned-work.story")
	if _, err := os.Stat(path); err != nil && !filepath.IsAbs(path) {
		path = filepath.Join("../..", path)
	}
	s := readStory(t, path)
	if out := os.Getenv(resultFile); out != "" {
		// Paths get into reports and the state, so they must be the same in each run.
		t.Chdir(filepath.Dir(out))
		text, err := json.Marshal(run(t, s, "/proc/self/cwd"))
		must(err)
		must(os.WriteFile(out, text, 0o600))
		return
	}
	r := mustPlay(t, s, scratch(t))
	t.Log(path + "\n" + r.wholeTimeline())
	t.Log("what a story can expect:\n" + r.sightings())
	t.Log("\n" + excuses(r.Tally, slices.Sorted(maps.Keys(r.Tally.Excused))))
	t.Log("\n" + losses(r.Tally.Measure))
	known := knownFaults(t)
	for _, v := range r.Broken {
		if slices.Contains(known, v.Signature) {
			v.Signature += " (a known fault)"
		}
		t.Errorf("%s: %s", v.Signature, v.Text)
	}
}

func readStory(t *testing.T, path string) story.Story {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	s, err := story.Parse(path, text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}
