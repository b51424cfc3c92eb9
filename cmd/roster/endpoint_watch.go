package main

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"syscall"
	"time"

	"roster/client"
	"roster/cmd/internal/connect"
	"roster/internal/render"
)

// reconnectEvery is how long a link is used. A new link renews the certificate if that is due.
const reconnectEvery = 10 * time.Minute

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
	limited, cancel := context.WithTimeout(ctx, reconnectEvery)
	defer cancel()
	r.chosen().Watch(limited, link, func(file render.File, err error) {
		wrote := false
		if err == nil {
			wrote, err = r.reloads.Install(ctx, r.target, file.Text)
		}
		if ctx.Err() == nil {
			log.result(file.Notes, wrote, err)
		}
	})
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
