package handover

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"roster/agent/watch/queue"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// endWithin is how long a message that has begun delays the end of its move, or of the agent.
const endWithin = 5 * time.Second

// Sender hands messages to the target of one move.
type Sender struct {
	postfix  Postfix
	settings settings
	order    *v1.QueueMove
	way      way

	deliveries deliveryReader
}

// NewSender returns a sender once it has proved the way. target is what the target's agent reports,
// if the order has a to_daemon. The caller must call Close.
func NewSender(ctx context.Context, p Postfix, key *Key, order *v1.QueueMove, target *v1.QueueHandover) (*Sender, error) {
	settings, err := p.settings(ctx)
	if err != nil {
		return nil, err
	}
	s := &Sender{postfix: p, settings: settings, order: order, deliveries: newDeliveryReader(p)}
	if order.GetToDaemon() == "" {
		s.way = &portWay{postfix: p, settings: settings, host: order.GetHost(), port: order.GetPort(), turn: make(chan struct{}, 1)}
	} else {
		s.way = newAgentWay(p.dial, key, target.GetKey(), hostport.Join(order.GetHost(), target.GetPort()))
	}
	if err := s.way.prove(ctx); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Close closes the connections to the target.
func (s *Sender) Close() { s.way.close() }

// Check returns nil if a message can move unchanged, and a *Stay if it cannot. It changes nothing.
func (s *Sender) Check(ctx context.Context, id string, held bool) error {
	o, err := s.offer(ctx, id, held)
	if err != nil {
		return err
	}
	return s.way.check(ctx, o)
}

func (s *Sender) offer(ctx context.Context, id string, held bool) (offer, error) {
	e, err := s.postfix.envelope(ctx, id)
	if err != nil {
		return offer{}, err
	}
	routes, hops, err := s.settings.routes(ctx, s.postfix.dial, e)
	if err != nil {
		return offer{}, err
	}
	for i, route := range routes {
		e.Recipients[i].Route = route
	}
	o := offer{envelope: e, From: s.settings.main["myhostname"], Hold: held && s.order.GetStillHeld(), Receipt: rand.Text()}
	if err := leavesSource(e, s.order.GetSameStore()); err != nil || s.order.GetToDaemon() == "" {
		return o, err
	}
	o.Allowed = allowed{TLS: s.order.GetAllowOtherTls(), Transport: s.order.GetAllowOtherTransport()}
	own, err := s.deliveries.read(ctx, e, hops, o.Allowed)
	o.Deliveries = &own
	return o, err
}

// Hand moves one message. After an error, the message is as before, unless the target may have it:
// it then stays on hold until Settle knows. After the end of ctx, it has endWithin to finish.
func (s *Sender) Hand(ctx context.Context, id string) error {
	if ctx.Err() != nil {
		return queue.ErrBusy
	}
	sending, cancel := context.WithTimeout(context.WithoutCancel(ctx), messageWithin)
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(endWithin, cancel) })()
	ctx = context.WithoutCancel(ctx)
	file, err := s.settings.heldFile(id)
	if err != nil || file != "" && s.order.GetKeepHeld() {
		return cmp.Or(err, queue.ErrBusy)
	}
	n := note{ID: id, Held: file != "", To: s.order.GetTo(), Receipts: s.way.receiptsID()}
	if err := s.postfix.create(n); err != nil {
		return err
	}
	if err = s.send(sending, &n); err == nil {
		return s.postfix.finish(ctx, n, true)
	}
	if n.Receipt != "" {
		return err
	}
	return cmp.Or(s.postfix.finish(ctx, n, false), err)
}

// send holds a message and gives it to the target. After an error, n has a receipt if the target
// may have the message.
func (s *Sender) send(ctx context.Context, n *note) error {
	lock, err := s.hold(ctx, *n)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }()
	o, err := s.offer(ctx, n.ID, n.Held)
	if err != nil {
		return err
	}
	content, writer := io.Pipe()
	written := make(chan struct{})
	go func() {
		defer close(written)
		err := s.postfix.content(ctx, n.ID, writer)
		if err == nil {
			// The target can take the message only after its end, so the receipt is on disk before.
			n.Receipt, n.Time = o.Receipt, time.Now()
			err = s.postfix.write(*n)
		}
		writer.CloseWithError(err)
	}()
	known, err := s.way.take(ctx, o, content)
	_ = content.Close()
	if <-written; known && err != nil {
		n.Receipt = ""
	}
	return err
}

// hold takes a message away from Postfix, and returns its locked file.
func (s *Sender) hold(ctx context.Context, n note) (*os.File, error) {
	if !n.Held {
		// Never from the active queue: the queue manager has such a message in its memory.
		if _, err := s.postfix.Tool(ctx, "postsuper", "-h", n.ID, "deferred", "incoming"); err != nil {
			return nil, err
		}
	}
	path, err := s.settings.heldFile(n.ID)
	if err != nil || path == "" {
		return nil, cmp.Or(err, queue.ErrBusy)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read the queue: %w", err)
	}
	// A delivery that began before a reload or before a hold still has its lock.
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		_ = file.Close()
		return nil, queue.ErrBusy
	}
	return file, nil
}
