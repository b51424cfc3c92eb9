package outcome

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"roster/agent/host/logtail"
	"roster/agent/host/procfs"
	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
)

const (
	// retryAfter is the pause before a log that could not be read is tried again.
	retryAfter = 30 * time.Second
	// speaksWithin is how long the log of a daemon that is probed may lack any line about a session.
	speaksWithin = time.Minute
	// closesAfter is how long a log stays open while no part reads it.
	closesAfter = 10 * time.Minute
)

// follower passes the lines of a daemon's present process to its Log.
type follower struct {
	log    Log
	source Source
	// process is the daemon's main process, or its last one.
	process procfs.ID
	// tail is nil while the log is not open. err says why that failed, at the time failed.
	tail   *logtail.Tail
	place  logtail.Place
	err    error
	failed time.Time
	// looked is when the log was last read. speaks is true once it had a line about a session.
	looked time.Time
	speaks bool
	// probed is since when probes should have left such lines, or zero. A spare gets none.
	probed time.Time
	closer *time.Timer
}

// read reads the new lines, and reports whether the daemon has stopped, started or reloaded since its last call.
func (f *follower) read(ctx context.Context, now time.Time) (isLoaded bool) {
	f.looked = now
	if f.err != nil && now.Sub(f.failed) < retryAfter && f.process.Alive() {
		return false
	}
	isGone := !f.process.Alive()
	var err error
	if f.tail != nil {
		isLoaded, err = f.readLines(now)
	}
	if isGone && !isLoaded {
		f.log.Forget() // these lines may be from the last process
	}
	if err != nil {
		f.close()
	} else if f.tail == nil || isLoaded || isGone {
		err = f.open(ctx)
	}
	f.err, f.failed = err, now
	return isLoaded || isGone
}

func (f *follower) readLines(now time.Time) (isLoaded bool, err error) {
	err = f.tail.Read(func(line string) {
		switch f.log.Read(line, now) {
		case Loaded:
			f.log.Forget()
			isLoaded = true
		case OfSession:
			f.speaks = true
		}
	})
	return isLoaded, err
}

// open finds the daemon's process and its log. A log that is open already stays so, and loses no line.
func (f *follower) open(ctx context.Context) error {
	if source, err := f.log.Locate(ctx); err == nil {
		f.source = source
	} else if f.source.PIDFile == "" { // a broken file does not harm a running daemon
		return err
	}
	if f.source.Unreadable != nil {
		f.close()
		return f.source.Unreadable
	}
	if process, err := findProcess(f.source.PIDFile); err == nil {
		f.process = process
	} else if f.process.PID == 0 {
		return err
	} else if !f.process.Alive() {
		return nil // it restarts
	}
	place := f.source.Place(f.process.PID)
	if f.tail != nil && place.Equal(f.place) {
		return nil
	}
	f.close()
	tail, err := logtail.Open(place)
	f.tail, f.place, f.probed, f.speaks = tail, place, time.Time{}, false
	return err
}

func findProcess(pidFile string) (procfs.ID, error) {
	text, err := os.ReadFile(pidFile)
	if err != nil {
		return procfs.ID{}, err
	}
	pid, _ := strconv.Atoi(strings.TrimSpace(string(text))) // no process has the id 0
	process, err := procfs.Find(pid)
	if err != nil || !process.Alive() {
		return procfs.ID{}, fmt.Errorf("the process in %s does not run", pidFile)
	}
	return process, nil
}

// isSilent reports whether the daemon probably logs its sessions elsewhere, or not at all.
func (f *follower) isSilent() bool {
	return !f.speaks && !f.probed.IsZero() && f.looked.Sub(f.probed) >= speaksWithin
}

func (f *follower) notTried() error {
	return checkpart.NotTried("the agent cannot follow its log: %s", diagnosis.Of(f.err))
}

// closeLater closes the log unless it is read again. lock protects the follower.
func (f *follower) closeLater(lock sync.Locker) {
	if f.closer != nil {
		f.closer.Reset(closesAfter)
		return
	}
	f.closer = time.AfterFunc(closesAfter, func() {
		lock.Lock()
		defer lock.Unlock()
		f.close()
	})
}

func (f *follower) close() {
	if f.tail != nil {
		f.tail.Close()
		f.log.Forget()
	}
	f.tail = nil
}
