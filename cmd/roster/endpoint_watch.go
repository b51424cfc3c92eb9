package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"syscall"
	"time"

	"roster/client"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/render"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// renderEvery is the longest time between two renderings. A change of a node starts one at once.
	renderEvery = 5 * time.Second
	// reconnectEvery is how long a link is used. A new link renews the certificate if that is due.
	reconnectEvery = 10 * time.Minute
	// renderPause is the shortest time between two renderings.
	renderPause = 200 * time.Millisecond
)

// keepCurrent installs the file after each change, until ctx ends.
func (r *renderer) keepCurrent(ctx context.Context) error {
	log := &renderLog{Logger: slog.New(slog.NewTextHandler(r.sh.err, nil)).With("file", r.target.Path)}
	for ctx.Err() == nil {
		link, err := r.sh.connect.Open()
		if err != nil {
			return err
		}
		r.follow(ctx, link, log)
		link.Close()
	}
	return nil
}

// follow keeps the file current for reconnectEvery.
func (r *renderer) follow(ctx context.Context, link *connect.Link, log *renderLog) {
	var watching sync.WaitGroup
	defer watching.Wait()
	limited, cancel := context.WithTimeout(ctx, reconnectEvery)
	defer cancel()
	changed := make(chan struct{}, 1)
	watching.Go(func() {
		// If the watch is refused, so is the next read, which reports it.
		_ = client.Watch(limited, "endpoints", v1.NewEndpointServiceClient(link).WatchEndpoints, &v1.WatchEndpointsRequest{}, func(*v1.WatchEndpointsResponse) error {
			select {
			case changed <- struct{}{}:
			default:
			}
			return nil
		})
	})
	for limited.Err() == nil {
		began := time.Now()
		file, err := r.render(ctx, link)
		took, wrote := time.Since(began), false
		if err == nil {
			wrote, err = r.installWatched(ctx, file)
		} else {
			took = 0
		}
		if ctx.Err() == nil {
			log.result(file.Notes, wrote, err)
		}
		pause.For(limited, max(renderPause, took)) // a large cluster that changes gets time for other work
		select {
		case <-changed:
		case <-time.After(renderEvery):
		case <-limited.Done():
		}
	}
}

// installWatched refuses a file with a guessed port. That port could later lead to another store.
func (r *renderer) installWatched(ctx context.Context, file render.File) (bool, error) {
	if i := slices.IndexFunc(file.Notes, func(n render.Note) bool { return n.Kind == render.GuessedPort }); i >= 0 {
		return false, fmt.Errorf("--watch guesses no port: %s", file.Notes[i].Text)
	}
	return r.reloads.Install(ctx, r.target, file.Text)
}

// renderLog logs each note and each failure once.
type renderLog struct {
	*slog.Logger
	notes   []render.Note
	failure string
	begun   bool
}

func (l *renderLog) result(notes []render.Note, wrote bool, err error) {
	if err != nil {
		// The output of a check may have its pid.
		if kind := failureKind(err); kind != l.failure {
			l.Error("the file is not current; trying again", "error", err)
			l.failure = kind
		}
		return
	}
	for _, note := range notes {
		if note.Kind != render.NoAgentPort && !slices.Contains(l.notes, note) {
			l.Warn(note.Text)
		}
	}
	if wrote || l.failure != "" || !l.begun {
		l.Info("the file is current", "changed", wrote)
	}
	l.notes, l.failure, l.begun = notes, "", true
}

func failureKind(err error) string {
	for _, kind := range []error{render.ErrCheck, render.ErrReload} {
		if errors.Is(err, kind) {
			return kind.Error()
		}
	}
	if _, unanswered := errors.AsType[*client.UnansweredError](err); unanswered {
		return "no member answers"
	}
	if errno, is := errors.AsType[syscall.Errno](err); is { // the name of the new file differs each time
		return errno.Error()
	}
	return err.Error()
}
