package virtual

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// burst is how many messages arrive for a move. They need about ten seconds to move.
	burst = 24
	// cancelsAfter is when the operator cancels a move. Its first messages are then on their way.
	cancelsAfter = 8 * time.Second
	// movesWithin is how long the operator watches a move.
	movesWithin = 3 * time.Minute
)

// moveQueue lets a queue grow, drains its node, and moves it to the next host that may take it.
func (w *world) moveQueue(s story.Step, h *host) {
	w.during(func() {
		w.locked(h.acceptBurst)
		time.Sleep(s.Options.Duration("after"))
		w.whileDrained(h, func() {
			i := slices.Index(w.hosts, h)
			if !slices.ContainsFunc(slices.Concat(w.hosts[i+1:], w.hosts[:i]), func(to *host) bool { return w.orderMove(h, to.ID) }) {
				return
			}
			defer w.log.inEffect(s.Verb)()
			if s.How() == "cancel" {
				time.Sleep(cancelsAfter)
				give(w, patience, v1.NewQueueServiceClient(w.api).CancelQueueMove, &v1.CancelQueueMoveRequest{RequestId: w.api.RequestID(), Id: h.ID})
			}
			w.awaitMove(h)
		})
	}, func(n int) {
		h.faults[deferring] += n
		if s.How() == "firewall" {
			h.faults[firewalled] += n
		}
	})
}

func (h *host) acceptBurst() {
	for _, d := range h.daemons {
		if story.Queues(d.service) && d.wants == judge.Serving && d.state() == judge.Works {
			for range burst {
				d.accept()
			}
		}
	}
}

// whileDrained calls do once a node takes no more mail. It drains the node meanwhile, unless
// somebody has done that.
func (w *world) whileDrained(h *host, do func()) {
	var drained bool
	if w.locked(func() { drained = drainer(w.state().Node(h.ID)) != "" }); !drained && w.drainNode(h, 0) {
		defer w.undrain(h)
	}
	w.await(w.ctx, patience, func() bool { return h.fullest().wants != judge.Serving })
	do()
}

// fullest returns the daemon with the longest queue.
func (h *host) fullest() *mailDaemon {
	size := func(d *mailDaemon) int {
		if !story.Queues(d.service) {
			return -1
		}
		return len(d.queue)
	}
	return slices.MaxFunc(h.daemons, func(a, b *mailDaemon) int { return cmp.Compare(size(a), size(b)) })
}

func (w *world) orderMove(h *host, to string) bool {
	request := &v1.MoveQueueRequest{RequestId: w.api.RequestID(), Id: h.ID, To: to}
	w.locked(func() { request.Daemon = h.fullest().service })
	return give(w, patience, v1.NewQueueServiceClient(w.api).MoveQueue, request)
}

// awaitMove waits for the end of a move. One that is done must leave no message that is older than it.
func (w *world) awaitMove(h *host) {
	defer w.locked(func() { w.log.say("host", "%s has %d messages", h.ID, len(h.fullest().queue)) })
	time.Sleep(time.Second) // the world learns of the order
	w.await(w.ctx, movesWithin, func() bool {
		n := w.state().Node(h.ID)
		if m := n.GetQueueMove(); m.GetProgress().GetState() == v1.QueueMoveState_QUEUE_MOVE_STATE_DONE && len(w.learnt.restores) == 0 {
			for _, left := range h.daemon(m.GetDaemon()).queue {
				if left.arrival.Before(h.moveBegan) {
					w.log.note(judge.Fact{Kind: judge.Stranded, Message: left.number, What: "move-called-done"})
				}
			}
		}
		return node.RunningQueueMove(n) == nil
	})
}

func (w *world) moveOf(m *v1.QueueMove) judge.Move {
	state := m.GetProgress().GetState()
	seen := judge.Move{ID: m.GetId(), Service: m.GetDaemon(), To: m.GetTo(), Running: state == v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING}
	var withoutReceipt uint32 // these messages must stay
	for _, s := range m.GetProgress().GetStays() {
		if s.GetCause() == "unconfirmed" && w.host(s.GetDetail()).disks > 0 {
			withoutReceipt += s.GetMessages()
		}
	}
	if state == v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED && (withoutReceipt == 0 || withoutReceipt < m.GetProgress().GetLeft()) {
		seen.Failure = cmp.Or(m.GetProgress().GetLastError(), "it states no reason")
	}
	return seen
}

// followUnconfirmed does what status asks for messages that a target may have: it moves the queue
// there again. For those that still stay, it reads the target's log.
func (w *world) followUnconfirmed(sentences []*v1.Reason) {
	for _, r := range sentences {
		args := r.GetArgs()
		if r.GetCode() != reasons.QueueStays || args["why"] != "unconfirmed" {
			continue
		}
		h, ids := w.host(args["node"]), strings.Split(args["ids"], ",")
		named := func(m queued) bool { return m.held && slices.Contains(ids, m.id) }
		var stays, runs bool
		w.locked(func() {
			stays = slices.ContainsFunc(h.daemons, func(d *mailDaemon) bool { return slices.ContainsFunc(d.queue, named) })
			runs = node.RunningQueueMove(w.state().Node(h.ID)) != nil
		})
		if !stays || runs {
			continue
		}
		w.whileDrained(h, func() {
			if w.orderMove(h, args["detail"]) {
				w.awaitMove(h)
			}
		})
		w.locked(func() { w.settleByHand(h, named) })
	}
}

// strandHeld notes the messages that a move has left on hold for ever.
func (w *world) strandHeld() {
	for _, h := range w.hosts {
		for _, d := range h.daemons {
			if i := slices.IndexFunc(d.queue, func(m queued) bool { return m.held }); i >= 0 {
				w.log.note(judge.Fact{Kind: judge.Stranded, Message: d.queue[i].number, What: "on-hold"})
			}
		}
	}
}

// settleByHand deletes those of some held messages that are in the log of another host, and releases the others.
func (w *world) settleByHand(h *host, named func(queued) bool) {
	for _, d := range h.daemons {
		for i := slices.IndexFunc(d.queue, named); i >= 0; i = slices.IndexFunc(d.queue, named) {
			m, option := d.queue[i], "-H"
			if slices.ContainsFunc(w.hosts, func(other *host) bool { return other != h && other.took(m) }) {
				option = "-d"
			}
			w.log.say("host", "postsuper %s %s on %s", option, m.id, h.ID)
			d.postsuper(option, i)
		}
	}
}

// took reports whether a host has taken a message since that arrived in its queue.
func (h *host) took(m queued) bool {
	return slices.ContainsFunc(h.daemons, func(d *mailDaemon) bool { return d.taken[m.number].After(m.arrival) })
}
