package virtual

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/proto/pause"
)

// exactReplay is true if this program has the runtime of scripts/overlay.
var exactReplay = strings.HasSuffix(runtime.Version(), " replay")

const (
	// replaySeed names the variable that seeds the runtime's choices.
	replaySeed = "ROSTER_REPLAY_SEED"
	noReplay   = "goroutines run in random order; scripts/simulate.sh replays exactly"
	// collectsEvery is the least virtual time between two garbage collections of an exact replay.
	collectsEvery = 30 * time.Second
)

// playerSettings returns the variables for a process that plays a story. One thread and few garbage
// collections also make a run much cheaper.
func playerSettings(s story.Story) []string {
	settings := []string{"GOMAXPROCS=1", "GODEBUG=gcshrinkstackoff=1"}
	if !exactReplay {
		return append(settings, "GOGC=800")
	}
	// Only an endless loop reaches this limit. It must not take all memory of the machine.
	return append(settings, "GOGC=off", "GOMEMLIMIT=2GiB", fmt.Sprint(replaySeed, "=", s.Cluster.Seed))
}

// collectGarbage replaces the runtime's own collections, which would interrupt goroutines at any point.
func (w *world) collectGarbage() {
	if os.Getenv(replaySeed) == "" {
		return
	}
	w.running.Go(func() {
		// The history grows, so each collection of a long run takes longer.
		for began := time.Now(); pause.For(w.ctx, max(collectsEvery, time.Since(began)/40)); {
			synctest.Wait()
			runtime.GC()
		}
	})
}

// digest returns a hash of the timeline, of the order and the times of all facts, and of the last state.
func (w *world) digest() string {
	var text bytes.Buffer
	w.locked(func() { text.Write(w.state().Hash()) })
	w.log.mu.Lock()
	defer w.log.mu.Unlock()
	for _, l := range w.log.lines {
		fmt.Fprintln(&text, l.at.UnixNano(), l.who, l.text)
	}
	for _, f := range w.log.history.Facts {
		fmt.Fprintln(&text, f.At.UnixNano(), f.Kind, f.Node, f.Service, f.Version, f.Message)
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(text.Bytes()))
}

// ROSTER_REPLAYS is the number of seeds.
func TestASeedReplaysExactly(t *testing.T) {
	skipIfShort(t)
	if !exactReplay {
		t.Skip(noReplay)
	}
	dir := scratch(t)
	for i := range number(t, "ROSTER_REPLAYS", 20) {
		seed := i + 1
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			first, second := mustPlay(t, story.Draw(seed), dir), mustPlay(t, story.Draw(seed), dir)
			t.Log(first.Digest, second.Digest)
			if first.Digest == "" || first.Digest != second.Digest {
				t.Errorf("two runs differ: %s", firstDifference(first.Timeline, second.Timeline))
			}
		})
	}
}

func TestAGoroutineThatSpinsLetsTheOthersRun(t *testing.T) {
	if !exactReplay {
		t.Skip(noReplay)
	}
	if os.Getenv(replaySeed) == "" {
		again := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		again.Env = append(os.Environ(), playerSettings(story.Story{})...)
		if out, err := again.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	synctest.Test(t, func(t *testing.T) {
		var otherRan atomic.Bool
		var attempt atomic.Pointer[int]
		go otherRan.Store(true)
		for i := 0; !otherRan.Load(); i++ {
			attempt.Store(new(i))
			if i > 1_000_000 {
				t.Fatal("the other goroutine has not run")
			}
		}
	})
}

func firstDifference(a, b []moment) string {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return fmt.Sprintf("\n%v\n%v", a[i], b[i])
		}
	}
	return "the timelines do not show where"
}
