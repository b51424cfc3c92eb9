package procwatch

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/host/procfs"
	"roster/internal/node"
	"roster/proto/pause"
)

const (
	// lookEvery is the pause between two samples.
	lookEvery = time.Second
	// busyShare is the part of the time, as a divisor, from which the use of a processor counts as work.
	// The timers of a waiting program need less.
	busyShare = 25
)

// Reasons why While has ended a wait.
var (
	ErrStalled = errors.New("it has made no progress for a minute")
	ErrTooLong = errors.New("it has worked for five minutes without an end")
)

// sample is what a process and its children have done so far.
type sample struct {
	id       procfs.ID
	at       time.Time
	cpu      time.Duration
	received uint64
}

// Progress compares samples of one process. A start far from its store needs hundreds of round trips, so no
// fixed time fits all nodes. The zero value is ready.
type Progress struct{ last sample }

// Advanced reports whether a process or its children have got data over TCP, or have computed, since the
// last sample. It takes at most one sample a second.
func (m *Progress) Advanced(id procfs.ID) bool {
	was := m.last
	if was.id == id && time.Since(was.at) < lookEvery {
		return false
	}
	m.last = sample{id: id, at: time.Now(), cpu: id.FamilyCPUTime(), received: sockets.Received(heldBy(id))}
	if was.id != id {
		return false
	}
	computed := m.last.cpu-was.cpu > m.last.at.Sub(was.at)/busyShare
	return computed || m.last.received != was.received && m.last.received > 0
}

// Listens reports whether a process or its children listen at any TCP port. Its start is over then, even if
// that is the wrong port.
func Listens(id procfs.ID) bool {
	held := heldBy(id)
	all, _ := sockets.All(sockets.Listening) // without the list, node.LongestStart ends the wait
	return slices.ContainsFunc(all, func(s sockets.Socket) bool { return held[s.Inode] })
}

func heldBy(id procfs.ID) map[string]bool {
	held := make(map[string]bool)
	for _, one := range id.Family() {
		maps.Copy(held, sockets.HeldBy(one.PID))
	}
	return held
}

// WhileProgressing returns a context for a wait for a process. It ends when the process has made no progress for
// node.StartDeadline, or after node.LongestStart. While calls advanced, which may be nil, for each progress.
// The caller must call stop.
func WhileProgressing(ctx context.Context, id procfs.ID, advanced func()) (within context.Context, stop func()) {
	var m Progress
	return whileProgressing(ctx, func() bool {
		has := m.Advanced(id)
		if has && advanced != nil {
			advanced()
		}
		return has
	})
}

func whileProgressing(ctx context.Context, hasAdvanced func() bool) (within context.Context, stop func()) {
	within, cancel := context.WithCancelCause(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		began, last := time.Now(), time.Now()
		for pause.For(within, lookEvery) {
			if hasAdvanced() {
				last = time.Now()
			}
			if time.Since(last) >= node.StartDeadline {
				cancel(ErrStalled)
			} else if time.Since(began) >= node.LongestStart {
				cancel(ErrTooLong)
			}
		}
	}()
	return within, func() {
		cancel(nil)
		<-ended
	}
}
