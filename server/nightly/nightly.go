// Package nightly saves one snapshot each night, and keeps the last few. A member does that in its data folder.
// The command line uses the same names for the copies on another host.
//
// The package must not know Raft, or what a snapshot contains. Begin reading at Saver.Run.
package nightly

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"roster/proto/atomicfile"
	"roster/proto/pause"
)

const (
	// checkEvery is how often a Saver looks whether a snapshot is due.
	checkEvery = time.Minute
	// readyEvery is how often it looks whether the member has a current state.
	readyEvery = time.Second
	// reserve is the space that a snapshot must leave for the member's log, in bytes.
	reserve = 64 << 20
)

// Saver saves the snapshots of one member. It is safe for concurrent use.
type Saver struct {
	Folder Folder
	// Current returns the member's state, or nil while that may be out of date.
	Current func() io.WriterTo
	Now     func() time.Time
	Log     *slog.Logger

	saving sync.Mutex
	report atomic.Pointer[Report]
}

// Report says how the snapshots are doing.
type Report struct {
	// Newest is zero if there is no snapshot.
	Newest time.Time
	// Failure is empty unless the last attempt has failed.
	Failure string
}

// Report does not wait for the disk.
func (s *Saver) Report() Report {
	if r := s.report.Load(); r != nil {
		return *r
	}
	return Report{}
}

// Run saves each snapshot when it is due, until ctx ends. A failure never ends it.
func (s *Saver) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		if s.SaveIfDue() {
			pause.For(ctx, checkEvery)
		} else {
			pause.For(ctx, readyEvery)
		}
	}
	return nil
}

// SaveIfDue saves the snapshot of the last night, unless that exists. So a member that was stopped at night saves
// it later. The result is false if the save must wait for a current state.
func (s *Saver) SaveIfDue() bool {
	s.saving.Lock()
	defer s.saving.Unlock()
	now, failure := s.Now(), ""
	if !s.Folder.has(now) {
		state := s.Current()
		if state == nil {
			return false
		}
		if err := s.save(state, now); err != nil {
			failure = err.Error()
		}
	}
	if failure != "" && s.Report().Failure == "" {
		s.Log.Warn("the nightly snapshot was not saved; retrying each minute", "error", failure)
	}
	s.report.Store(&Report{Newest: s.Folder.newest(now), Failure: failure})
	return true
}

func (s *Saver) save(state io.WriterTo, now time.Time) error {
	if err := os.Mkdir(s.Folder.Dir, 0o700); err != nil && !os.IsExist(err) {
		return err
	}
	if err := checkSpace(s.Folder.Dir, state); err != nil {
		return err
	}
	path := s.Folder.Path(now)
	if err := Write(path, state); err != nil {
		return err
	}
	if err := os.Chtimes(path, now, now); err != nil {
		return err
	}
	if err := s.Folder.Prune(now, Keep); err != nil {
		s.Log.Warn("old nightly snapshots were not deleted", "error", err)
	}
	return nil
}

// checkSpace returns an error if a snapshot would nearly fill the disk. A member stops if it cannot write its log,
// even for a moment.
func checkSpace(dir string, state io.WriterTo) error {
	size, err := state.WriteTo(io.Discard)
	if err != nil {
		return err
	}
	var disk unix.Statfs_t
	if err := unix.Statfs(dir, &disk); err != nil {
		return fmt.Errorf("read the free space of %s: %w", dir, err)
	}
	free, needed := disk.Bavail*uint64(disk.Bsize), uint64(size)+reserve
	if free < needed {
		return fmt.Errorf("%s has %d MiB free, and needs %d MiB", dir, free>>20, needed>>20+1)
	}
	return nil
}

// Write saves a snapshot. The file appears only when it is complete.
func Write(path string, state io.WriterTo) error {
	file, err := atomicfile.Begin(path, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = file.Cleanup() }() // it does nothing after the replacement
	if _, err := state.WriteTo(file); err != nil {
		return err
	}
	return file.CloseAtomicallyReplace()
}
