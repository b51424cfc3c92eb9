package main

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"syscall"
	"time"

	"google.golang.org/grpc/status"

	"roster/client"
	"roster/cmd/internal/announce"
	"roster/cmd/internal/connect"
	"roster/internal/render"
)

// reconnectEvery is how long a link is used. A new link renews the certificate if that is due.
const reconnectEvery = 10 * time.Minute

// keepCurrent installs the file after each change, until ctx ends.
func (r *renderer) keepCurrent(ctx context.Context) error {
	log := &renderLog{Logger: slog.New(slog.NewTextHandler(r.sh.err, nil)).With("file", r.keeper.Target.Path)}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	r.askForDisabled(ctx)
	running.Go(func() { r.watchServers(ctx, log.Logger) })
	r.sh.connect.RunAsService(log.Logger)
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
	limited, cancel := context.WithTimeout(ctx, reconnectEvery)
	var reporting sync.WaitGroup
	defer reporting.Wait()
	defer cancel()
	reporting.Go(func() { r.keepReporting(limited, link, log.Logger) })
	if r.reporter.Name != "" {
		reporting.Go(func() { announce.ThisHost().Keep(limited, link, log.Logger) })
	}
	r.chosen().Watch(limited, link, func(file render.File, err error) {
		var result render.Result
		if err == nil {
			r.latest.Store(&file)
			result, err = r.keeper.Install(ctx, file)
		} else if file.Fallback != nil {
			r.latest.Store(file.Fallback)
			log.fallback(r.keeper.Install(ctx, *file.Fallback))
		}
		if ctx.Err() != nil {
			return
		}
		log.result(file.Notes, result, err)
		if _, fromMember := status.FromError(err); err == nil || !fromMember && !isUnanswered(err) {
			r.outcome.Store(&render.Seen{File: file, Failure: err})
		} else {
			r.outcome.Store(nil)
		}
	})
}

// renderLog logs each note and each failure once.
type renderLog struct {
	*slog.Logger
	notes   []render.Note
	failure string
	begun   bool
	// unrestored is true while a fallback cannot be installed.
	unrestored bool
}

func (l *renderLog) fallback(result render.Result, err error) {
	if err == nil && result.Changed {
		l.Warn("restored the normal weights, since the file is not current")
	} else if err != nil && !l.unrestored {
		l.Error("cannot restore the normal weights; trying again", "error", err)
	}
	l.unrestored = err != nil
}

func (l *renderLog) result(notes []render.Note, result render.Result, err error) {
	if result.Copy != "" {
		l.Warn("replaced your own file", "copy", result.Copy)
	}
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
	if result.Changed || l.failure != "" || !l.begun {
		l.Info("the file is current", "changed", result.Changed, "confirmed", result.Confirmed)
	}
	l.notes, l.failure, l.begun = notes, "", true
}

func failureKind(err error) string {
	for _, kind := range []error{render.ErrCheck, render.ErrReload, render.ErrNotRunning} {
		if errors.Is(err, kind) {
			return kind.Error()
		}
	}
	if isUnanswered(err) {
		return "no member answers"
	}
	if errno, is := errors.AsType[syscall.Errno](err); is { // the name of the new file differs each time
		return errno.Error()
	}
	return err.Error()
}

func isUnanswered(err error) bool {
	_, unanswered := errors.AsType[*client.UnansweredError](err)
	return unanswered
}
