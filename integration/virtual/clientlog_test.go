package virtual

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"roster/agent/health/outcome"
	"roster/agent/host/logtail"
	"roster/integration/virtual/judge"
	"roster/internal/health/checkpart"
)

// sessionsFail fails all clients of a host. No check sees that, but the daemon logs it.
const sessionsFail fault = "sessions fail"

// clientLog is the log of a combined daemon. Its sessions come from the world, and not from lines.
type clientLog struct {
	combined
	dir string
	// users counts the sessions, so that each has another user.
	users int
}

// clientParts returns the agent's real part `clients` for each service.
func (c combined) clientParts() (all []checkpart.Part) {
	h := c[0].h
	dir := filepath.Join(h.w.dir, "log-"+h.ID)
	watch := outcome.New(&clientLog{combined: c, dir: dir}, dir)
	for _, d := range c {
		all = append(all, watch.Part(d.service))
	}
	return all
}

func (l *clientLog) file() string { return filepath.Join(l.dir, "log") }

func (l *clientLog) Locate(context.Context) (outcome.Source, error) {
	source := outcome.Source{
		PIDFile: filepath.Join(l.dir, "pid"),
		Place:   func(pid int) logtail.Place { return logtail.File(l.file(), pid) },
	}
	if err := os.MkdirAll(l.dir, 0o700); err != nil {
		return source, err
	}
	return source, errors.Join(os.WriteFile(source.PIDFile, fmt.Append(nil, os.Getpid()), 0o600), l.addLine())
}

// addLine shows the agent that it reads the right log.
func (l *clientLog) addLine() error {
	file, err := os.OpenFile(l.file(), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, "a session")
	return errors.Join(err, file.Close())
}

func (*clientLog) Read(string, time.Time) outcome.Line { return outcome.OfSession }

func (*clientLog) Forget() {}

// Ended returns one session for each service to which HAProxy sends clients.
func (l *clientLog) Ended(_ checkpart.Attempt, now time.Time) (all []outcome.Session) {
	h := l.combined[0].h
	if err := l.addLine(); err != nil {
		h.w.log.breaks("world/log", "%v", err)
	}
	h.enter()
	defer h.w.mu.Unlock()
	for _, d := range l.combined {
		if !d.accepts() || h.w.paths.answers[judge.Start{Node: h.ID, Service: d.service}].weight == 0 {
			continue
		}
		l.users++
		s := outcome.Session{Service: d.service, Ending: outcome.Done, Subject: fmt.Sprint("user-", l.users), Began: now}
		if d.lacksStore() {
			s.Ending, s.Sign = outcome.Failed, "sessions end with an error"
		}
		all = append(all, s)
	}
	return all
}
