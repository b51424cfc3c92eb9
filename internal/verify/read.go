package verify

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"roster/internal/slice"
	"roster/internal/verify/plan"
	"roster/internal/verify/session"
	v1 "roster/proto/roster/v1"
)

const stepRead = v1.VerifyStep_VERIFY_STEP_READ

// readEverywhere reads one message through each endpoint. The finder writes that message, so readers
// depend neither on senders nor on a spam filter.
func (t *trial) readEverywhere(ctx context.Context) {
	t.config.Progress("waiting in IDLE")
	imap := ofService(t.paths, plan.IMAP)
	for group := range slices.Chunk(oneForEachHost(pending(imap)), imapAtOnce) {
		t.idle(ctx, pending(group))
	}
	if !t.inInbox && !t.writeSample(ctx) {
		t.finder.close() // by POP3, it may lock the mailbox
	}
	t.config.Progress("reading through each node")
	read := func(p *path) error {
		mailbox, err := whenAdmitted(ctx, p.Open)
		if err != nil {
			return err
		}
		defer mailbox.Close()
		return t.readSample(ctx, p, mailbox)
	}
	var reading sync.WaitGroup
	defer reading.Wait()
	reading.Go(func() { inTurn(ctx, ofService(t.paths, plan.JMAP), read) })
	reading.Go(func() { inTurn(ctx, ofService(t.paths, plan.POP3), read) })
	each(pending(imap), imapAtOnce, func(p *path) {
		began := time.Now()
		p.end(ctx, began, read(p))
	})
}

func oneForEachHost(paths []*path) (chosen []*path) {
	seen := make(map[string]bool)
	for _, p := range paths {
		if !seen[p.Host()] {
			chosen = append(chosen, p)
		}
		seen[p.Host()] = true
	}
	return chosen
}

// writeSample puts a new message into the inbox, and reports whether that was possible.
func (t *trial) writeSample(ctx context.Context) (written bool) {
	t.finder.do(ctx, func(mailbox session.Mailbox) error {
		writer, can := mailbox.(session.Writer)
		if !can {
			return nil
		}
		m := t.author.New(time.Now())
		if err := writer.Write(m); err != nil {
			return err
		}
		t.sample, t.inInbox, written = &m, true, true
		return nil
	})
	return written
}

// readSample waits until a session shows the sample, and reads it.
func (t *trial) readSample(ctx context.Context, p *path, mailbox session.Mailbox) (err error) {
	if t.sample == nil {
		return needsEarlierStep(stepRead, "the login works, but no test message is in the mailbox")
	}
	var items []session.Item
	depth := session.Newest
	poll(ctx, t.config.Wait, func() bool {
		items, err = mailbox.List(depth)
		items = slice.Filter(items, func(item session.Item) bool { return item.Mark == *t.sample })
		depth = session.Everywhere
		return err != nil || len(items) > 0
	})
	switch {
	case err != nil:
		return err
	case len(items) > 0:
		return mailbox.Read(items[0])
	case p.Service == plan.POP3 && !t.inInbox:
		return mayBeSpam(stepRead)
	}
	return &session.Error{Step: stepRead, Answer: fmt.Sprintf("after %s, it does not show a message that is in the mailbox", t.config.Wait)}
}

// listener is a session that must hear of new mail.
type listener struct {
	path    *path
	session *session.IMAP
	err     error
	// took leaves out the time in which it waited for other nodes.
	took time.Duration
}

// advance does the next step in all sessions that have not failed.
func advance(listeners []*listener, step func(*listener) error) {
	each(listeners, imapAtOnce, func(l *listener) {
		if l.err == nil {
			began := time.Now()
			l.err = step(l)
			l.took += time.Since(began)
		}
	})
}

// idle lets some endpoints hear of one new message, and read it.
func (t *trial) idle(ctx context.Context, group []*path) {
	listeners := slice.Map(group, func(p *path) *listener { return &listener{path: p} })
	advance(listeners, func(l *listener) (err error) {
		if l.session, err = whenAdmitted(ctx, l.path.OpenIMAP); err != nil {
			return err
		}
		return l.session.BeginIdle()
	})
	t.announce(ctx, listeners)
	advance(listeners, func(l *listener) error { return t.readSample(ctx, l.path, l.session) })
	each(listeners, imapAtOnce, func(l *listener) {
		l.path.end(ctx, time.Now().Add(-l.took), l.err)
		if l.session != nil {
			l.session.Close()
		}
	})
}

// announce writes a message, and waits until the listeners have heard of it.
func (t *trial) announce(ctx context.Context, listeners []*listener) {
	if !t.writeSample(ctx) {
		advance(listeners, func(*listener) error {
			return needsEarlierStep(v1.VerifyStep_VERIFY_STEP_IDLE, "no node could write a message")
		})
		return
	}
	heard := make(chan struct{})
	go func() {
		defer close(heard)
		// On NFS, Dovecot sees the mail of other hosts only every 30 s.
		advance(listeners, func(l *listener) error { return l.session.AwaitNews(2 * t.config.Wait) })
	}()
	select {
	case <-heard:
	case <-time.After(t.config.Wait / 10):
		t.writeSample(ctx) // a server may confirm IDLE a moment before it listens
		<-heard
	}
}
