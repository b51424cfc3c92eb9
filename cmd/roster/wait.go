package main

import (
	"context"
	"errors"
	"time"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/cmd/internal/screen"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// waitTimeout is the default timeout of --wait.
const waitTimeout = 10 * time.Minute

// follow shows the cluster's progress until it has settled.
func (sh *shell) follow(ctx context.Context, link *connect.Link, revision uint64) error {
	read := func(ctx context.Context) (*v1.Status, error) { return sh.status(ctx, link, false) }
	settled, err := waitOnScreen(ctx, sh, waitTimeout, "", func(ctx context.Context, progress follow.Progress) (*v1.Status, error) {
		return follow.Settled(ctx, revision, read, progress)
	})
	if err != nil {
		return err
	}
	sh.printLine("Settled on revision %d.", settled.GetTopology().GetRevision())
	return nil
}

// waitOnScreen runs wait with a timeout, and draws its progress. Each line about remaining
// work begins with prefix.
func waitOnScreen[Result any](ctx context.Context, sh *shell, bound time.Duration, prefix string, wait func(context.Context, follow.Progress) (Result, error)) (Result, error) {
	ctx, cancel := sh.connect.Long(ctx, bound)
	defer cancel()
	// The output is only for answers, so progress goes to stderr.
	live := screen.New(sh.err)
	var drawing error
	result, err := wait(ctx, func(s *v1.Status, left []string, lastError error) {
		notes := slice.Map(left, func(sentence string) string { return prefix + sentence })
		drawing = errors.Join(drawing, live.Draw(screen.Frame{Status: s, Notes: notes, LastError: exit.Sentence(lastError)}))
	})
	return result, errors.Join(err, drawing, live.Close())
}
