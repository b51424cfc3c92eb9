package users

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// visit is a time in which a process certainly had a user's home open: from the end of the first
// look that saw it to the beginning of the last. After only one look, until is before from.
type visit struct {
	host, process string
	from, until   time.Time
}

// overlaps also holds if the only look of one visit lies within the other visit.
func (v *visit) overlaps(other *visit) bool {
	return v.host != other.host && v.from.Before(other.until) && other.from.Before(v.until)
}

func (v *visit) String() string {
	return fmt.Sprintf("%s on %s from %s to %s", v.process, v.host, v.from.Format(time.StampMilli), v.until.Format(time.StampMilli))
}

// watcher looks at the processes of all hosts.
type watcher struct {
	mu     sync.Mutex
	visits map[string][]*visit // by user
}

// watch runs until ctx ends. A visit outlasts a time in which its host is frozen.
func (w *watcher) watch(ctx context.Context, h *host, pause time.Duration) {
	var open map[string]*visit
	for rest(ctx, pause) {
		began := time.Now()
		if lines, err := h.ask(5*time.Second, "/open", ""); err == nil {
			open = w.record(open, lines, visit{host: h.name, from: time.Now(), until: began})
		}
	}
}

// record extends the visits of the look before, and returns those of this look.
func (w *watcher) record(before map[string]*visit, lines string, look visit) map[string]*visit {
	w.mu.Lock()
	defer w.mu.Unlock()
	open := map[string]*visit{}
	for line := range strings.Lines(lines) {
		v := before[line]
		if v == nil {
			user, process, _ := strings.Cut(strings.TrimSpace(line), " ")
			v = &visit{host: look.host, process: process, from: look.from}
			w.visits[user] = append(w.visits[user], v)
		}
		v.until = look.until
		open[line] = v
	}
	return open
}

// sightings is what the watcher has seen.
type sightings struct {
	visits int
	// moved counts the users that were on several hosts.
	moved int
	// twice has a line for each user that was on two hosts at once.
	twice []string
}

func (w *watcher) sightings() (s sightings) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, user := range slices.Sorted(maps.Keys(w.visits)) {
		visits := w.visits[user]
		s.visits += len(visits)
		if slices.ContainsFunc(visits, func(v *visit) bool { return v.host != visits[0].host }) {
			s.moved++
		}
		for _, v := range visits {
			if i := slices.IndexFunc(visits, v.overlaps); i >= 0 {
				s.twice = append(s.twice, fmt.Sprintf("%s: %v, and %v", user, v, visits[i]))
				break
			}
		}
	}
	return s
}

// forget drops the overlaps before a moment.
func (w *watcher) forget(moment time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, visits := range w.visits {
		for _, v := range visits {
			if v.from.Before(moment) {
				v.from = moment
			}
		}
	}
}

// rest waits for a time, and reports whether ctx has not ended.
func rest(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

func TestTheWatcherTellsAnOverlapFromAMove(t *testing.T) {
	// Each letter is a look that finds the user on that host.
	for looks, want := range map[string]int{"aabb": 0, "ab": 0, "aba": 1, "aabab": 1} {
		w := &watcher{visits: map[string][]*visit{}}
		open := map[rune]map[string]*visit{}
		for i, host := range looks {
			look := visit{host: string(host), until: time.Unix(int64(i), 0), from: time.Unix(int64(i), 1)}
			open[host] = w.record(open[host], "ann imap[7]\n", look)
		}
		if got := w.sightings().twice; len(got) != want {
			t.Errorf("%s: want %d overlaps, got %q", looks, want, got)
		}
	}
}
