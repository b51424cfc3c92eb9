package verify

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"roster/internal/slice"
	"roster/internal/verify/mark"
	"roster/internal/verify/plan"
	"roster/internal/verify/session"
)

// cleanupWait is how long an interrupted round may take to delete what it has written.
const cleanupWait = 6 * time.Second

// trial is the work of one account in one round.
type trial struct {
	*Verifier
	paths  []*path
	finder finder
	// underway has the messages that were accepted, and have not been found.
	underway map[mark.Mark]letter
	arrived  []letter
	// sample is the message that readers must show. inInbox is false if a filter chose its folder.
	sample  *mark.Mark
	inInbox bool
	// apart has the endpoints that show messages which the finder does not show.
	apart []*path
}

func (v *Verifier) newTrial(paths []*path) *trial {
	t := &trial{Verifier: v, paths: pending(paths), underway: make(map[mark.Mark]letter)}
	hasPassed := func(p *path) bool {
		_, has := v.passed[p.key()]
		return has
	}
	// The finder prefers what has passed, and another host to a second port of a host that has failed.
	for _, service := range []string{plan.IMAP, plan.JMAP, plan.POP3} {
		all := ofService(t.paths, service)
		for _, p := range slices.Concat(oneForEachHost(slice.Filter(all, hasPassed)), oneForEachHost(all), all) {
			if !slices.Contains(t.finder.rest, p) {
				t.finder.rest = append(t.finder.rest, p)
			}
		}
	}
	return t
}

func (t *trial) run(ctx context.Context) {
	senders := slice.Filter(t.paths, func(p *path) bool { return plan.Sends(p.Service) })
	t.config.Progress("logging in")
	// Old messages go first, so that a mailbox from which nothing can be deleted gets no more.
	if t.finder.do(ctx, t.deleteMessages) {
		defer t.cleanUp(ctx)
		t.deliver(ctx, senders)
	} else {
		t.offer(ctx, senders)
	}
	var files sync.WaitGroup
	defer files.Wait()
	files.Go(func() {
		t.writeFiles(ctx)
		inTurn(ctx, ofService(t.paths, plan.Exchange), func(p *path) error { return p.VisitExchange(ctx) })
	})
	t.readEverywhere(ctx)
}

func (t *trial) mayDelete(m mark.Mark) bool { return t.author.MayDelete(m, time.Now()) }

func (t *trial) deleteMessages(mailbox session.Mailbox) error {
	items, err := mailbox.List(session.Everywhere)
	if err != nil {
		return err
	}
	return mailbox.Delete(slice.Filter(items, func(item session.Item) bool { return t.mayDelete(item.Mark) }))
}

// cleanUp deletes the messages, also after Ctrl-C.
func (t *trial) cleanUp(ctx context.Context) {
	t.config.Progress("deleting the test messages")
	deleted := t.finder.do(ctx, t.deleteMessages)
	t.finder.close()
	last, cancel := outlast(ctx)
	defer cancel()
	if !deleted { // an endpoint that cannot write, as with a full quota, may still delete
		t.finder = finder{rest: slices.Clone(t.finder.admitted), greeted: true}
		poll(last, cleanupWait/2, func() bool { return len(t.underway) == 0 || !t.look(last) })
		t.finder.do(last, t.deleteMessages)
		t.finder.close()
	}
	for _, p := range t.apart {
		there := finder{rest: []*path{p}}
		there.do(last, t.deleteMessages)
		there.close()
	}
}

// outlast returns a context that ends cleanupWait after ctx.
func outlast(ctx context.Context) (context.Context, context.CancelFunc) {
	last, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(cleanupWait, cancel) })
	return last, func() {
		stop()
		cancel()
	}
}

// writeFiles writes, reads and deletes a file at each WebDAV endpoint.
func (t *trial) writeFiles(ctx context.Context) {
	last, cancel := outlast(ctx)
	defer cancel()
	inTurn(ctx, ofService(t.paths, plan.WebDAV), func(p *path) error {
		files, err := p.OpenFiles(last, t.config.Folder)
		if err != nil {
			return err
		}
		defer files.Close()
		return cmp.Or(files.WriteAndRead(t.author.New(time.Now())), files.Delete(t.mayDelete))
	})
}

// inTurn works at one endpoint at a time. Stalwart allows a user only 4 requests at once, and a POP3
// session may lock the mailbox. After the first error, it drops all endpoints that do not greet.
func inTurn(ctx context.Context, paths []*path, work func(*path) error) {
	var greeted sync.Once
	for _, p := range paths {
		if p.done || ctx.Err() != nil {
			continue
		}
		began := time.Now()
		p.end(ctx, began, work(p))
		if p.err != nil {
			greeted.Do(func() { greetAll(ctx, pending(paths)) })
		}
	}
}
