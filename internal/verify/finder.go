package verify

import (
	"context"
	"slices"
	"time"

	"roster/internal/verify/session"
)

// finder is the session that finds, writes and deletes the messages of an account. If it fails, the
// next endpoint takes over, so that one broken node does not fail the others.
type finder struct {
	// rest has the endpoints that have not failed. The first one is in use.
	rest    []*path
	mailbox session.Mailbox
	greeted bool
	// unanswered counts timeouts. If the store hangs, those of all nodes would add up.
	unanswered int
	// admitted has the endpoints at which a login has worked.
	admitted []*path
}

// do does some work at the first endpoint where it succeeds, and reports whether there was one.
func (f *finder) do(ctx context.Context, work func(session.Mailbox) error) bool {
	for len(f.rest) > 0 && f.unanswered < mostUnanswered && ctx.Err() == nil {
		began, reused := time.Now(), f.mailbox != nil
		err := f.open(ctx)
		if err == nil {
			err = work(f.mailbox)
		}
		if err == nil {
			return true
		}
		f.close()
		if reused && session.Explain(err).Cause == session.Closed {
			continue // a client would connect again too
		}
		if session.Explain(err).Cause == session.Silent {
			f.unanswered++
		}
		f.rest[0].end(ctx, began, err)
		f.rest = f.rest[1:]
		f.dropUnreachable(ctx)
	}
	return false
}

func (f *finder) open(ctx context.Context) (err error) {
	if f.mailbox != nil {
		return nil
	}
	f.mailbox, err = whenAdmitted(ctx, f.rest[0].Open)
	if err == nil {
		f.admitted = withFirst(f.admitted, f.rest[0])
	}
	return err
}

// dropUnreachable greets all other endpoints at once. Behind a firewall, their timeouts would add up.
func (f *finder) dropUnreachable(ctx context.Context) {
	if !f.greeted {
		f.greeted = true
		greetAll(ctx, pending(f.rest))
	}
	f.rest = slices.DeleteFunc(f.rest, func(p *path) bool { return p.err != nil })
}

func greetAll(ctx context.Context, paths []*path) {
	each(paths, connectionsAtOnce, func(p *path) {
		began := time.Now()
		if err := p.Greet(ctx); err != nil {
			p.end(ctx, began, err)
		}
	})
}

// moveTo makes the finder use another endpoint.
func (f *finder) moveTo(p *path) {
	f.close()
	f.rest = withFirst(f.rest, p)
}

func (f *finder) close() {
	if f.mailbox != nil {
		f.mailbox.Close()
		f.mailbox = nil
	}
}

func withFirst(paths []*path, first *path) []*path {
	return slices.Insert(slices.DeleteFunc(paths, func(p *path) bool { return p == first }), 0, first)
}
