package raftnode

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

// errorsInARow is how many writes in a row must fail before the member stops. A
// single failure may be temporary. But a member whose disk always fails must not be
// elected again and again.
const errorsInARow = 3

// ticksPerBound is the number of ticks in Config.DiskBound. Each tick checks the writes.
const ticksPerBound = 10

// ticksUntilSlow is how long a write may take until the leader stops sending
// heartbeats. It is well below ticksPerBound, so that the cluster has another leader
// before this member stops.
const ticksUntilSlow = 3

// diskWatch measures how long writes to the disk take, and counts failures. Raft
// itself would wait forever for a hung disk. The whole cluster would wait too, since
// heartbeats continue and no other leader is elected.
type diskWatch struct {
	dir   string
	bound time.Duration
	// committed returns the commit index for the probe file. A recovery shows this index to
	// the operator. Nil: the file gets 0.
	committed func() uint64
	// periods returns when the group had a leader. The probe file preserves these periods
	// across restarts. Nil: the file gets no periods.
	periods func() []period

	mu      sync.Mutex
	running map[*diskWrite]bool
	// ticks is the clock of the watch. It stops while the process is suspended, so a
	// suspension does not look like a hung disk.
	ticks uint64
	// failed is how many writes of each kind have failed since the last successful
	// one.
	failed map[string]int
}

type diskWrite struct {
	what  string
	begun uint64
}

func newDiskWatch(dir string, bound time.Duration) *diskWatch {
	return &diskWatch{dir: dir, bound: bound, running: map[*diskWrite]bool{}, failed: map[string]int{}}
}

// begin records that a write began. The returned function records its end, and
// returns an error if too many writes of this kind have failed in a row.
func (w *diskWatch) begin(what string) func(error) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	write := &diskWrite{what: what, begun: w.ticks}
	w.running[write] = true
	return func(err error) error {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.running, write)
		if err == nil {
			w.failed[what] = 0
			return nil
		}
		if w.failed[what]++; w.failed[what] < errorsInARow {
			return nil
		}
		return w.failing(what, err)
	}
}

func (w *diskWatch) failing(what string, err error) error {
	fix := "look at the disk (dmesg), then start this member again; if it cannot be read any more: " + rejoin(w.dir)
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		fix = "the disk is full: make room on the file system of " + w.dir + ", then start this member again; its data is kept"
	}
	return fmt.Errorf("%w: %s failed %d times in a row in %s: %w. This member stops so that another one can lead. Fix: %s",
		ErrDisk, what, w.failed[what], w.dir, err, fix)
}

// tick advances the clock, and returns an error if a write hangs.
func (w *diskWatch) tick() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ticks++
	if what := w.slowerThan(ticksPerBound); what != "" {
		return fmt.Errorf("%w: %s in %s has not ended for more than %s. This member stops so that another one can lead. "+
			"Fix: look at the disk (dmesg, mount options, remote storage), then start this member again; its data is kept",
			ErrDisk, what, w.dir, w.bound)
	}
	return nil
}

// slowerThan describes a write that has run for more than a number of ticks. The result
// is empty if there is none. The caller holds mu.
func (w *diskWatch) slowerThan(ticks uint64) string {
	for write := range w.running {
		if w.ticks-write.begun > ticks {
			return write.what
		}
	}
	return ""
}

// slow reports whether a write takes so long that another member should lead.
func (w *diskWatch) slow() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.slowerThan(ticksUntilSlow) != ""
}

// DiskSlow reports whether a disk write is taking so long that another member should
// take over the leadership and the clients.
func (n *Node) DiskSlow() bool { return n.watch.slow() }

// run checks the writes until ctx ends or a write hangs.
func (w *diskWatch) run(ctx context.Context) error {
	return every(ctx, max(w.bound/ticksPerBound, time.Millisecond), w.tick)
}

// probe writes a small file regularly. So a member that has nothing else to write
// also notices a hung disk.
func (w *diskWatch) probe(ctx context.Context) error {
	return every(ctx, max(w.bound/4, 10*time.Millisecond), func() error {
		end := w.begin("a probe write")
		return end(w.writeProbe(time.Now()))
	})
}

func (w *diskWatch) writeProbe(now time.Time) (err error) {
	var committed uint64
	if w.committed != nil {
		committed = w.committed()
	}
	periods := make([]period, periodsKept)
	if w.periods != nil {
		copy(periods, w.periods())
	}
	// The text always has the same length, so that it replaces the previous text
	// completely.
	text := fmt.Appendf(nil, "%s\ncommitted %020d\n", now.UTC().Format("2006-01-02T15:04:05.000000000Z"), committed)
	for _, p := range periods {
		text = fmt.Appendf(text, "leader %020d %020d\n", p.since, p.last)
	}
	file, err := os.OpenFile(filepath.Join(w.dir, probeName), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("open probe: %w", err)
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	if _, err := file.WriteAt(text, 0); err != nil {
		return fmt.Errorf("write probe: %w", err)
	}
	return wrap("sync probe", file.Sync())
}

// readProbe returns the values in the probe file of dir, or zero values if they are
// missing. committed is a lower bound of the real commit index.
func readProbe(dir string) (committed uint64, periods []period) {
	content, err := os.ReadFile(filepath.Join(dir, probeName))
	if err != nil {
		return 0, nil
	}
	for line := range strings.Lines(string(content)) {
		var p period
		if n, _ := fmt.Sscanf(line, "leader %d %d", &p.since, &p.last); n == 2 && p.since != 0 {
			periods = append(periods, p)
		}
		_, _ = fmt.Sscanf(line, "committed %d", &committed) // another line changes nothing
	}
	return committed, periods
}
