package virtual

import (
	"fmt"
	"slices"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
)

// queued is a message in the queue of a daemon.
type queued struct {
	number int
	// sent is true if the receiver has it, and the daemon has not read that answer yet.
	sent bool
	// id and arrival are those in this queue. deferred is true after an attempt has failed.
	id             string
	arrival        time.Time
	held, deferred bool
	// failure is the error of its last attempt.
	failure string
}

// mailFaults has the fault for each way of the step defer-mail.
var mailFaults = map[string]fault{"greylist": deferring, "unreachable": noReceiver, "socket": noSocket, "untried": noAttempts}

// deliveryError returns why a delivery fails now, or "".
func (h *host) deliveryError() string {
	switch {
	case h.has(noSocket) && h.ID == "mail-2":
		return "host 127.0.0.1[127.0.0.1] said: 451 4.5.0 Error in processing"
	case h.has(noSocket):
		return "connect to mail[private/filter]: No such file or directory"
	case h.has(noReceiver):
		return "connect to mx.example.net[192.0.2.1]:25: Connection refused"
	case h.has(deferring):
		return "host mx.example.net[192.0.2.1] said: 450 4.2.0 Greylisted"
	}
	return ""
}

// deliver tries each message of the queue.
func (d *mailDaemon) deliver() {
	failure := d.h.deliveryError()
	for i, m := range d.queue {
		d.queue[i].deferred, d.queue[i].failure = failure != "", failure
		if failure == "" && !m.held {
			d.queue[i].sent, d.delivered = true, m.arrival
			d.h.w.log.note(judge.Fact{Kind: judge.Delivered, Message: m.number})
		}
	}
}

// accept takes a new message from a client.
func (d *mailDaemon) accept() {
	w := d.h.w
	w.messages++
	d.enqueue(w.messages)
	w.log.note(judge.Fact{Kind: judge.Accepted, Node: d.h.ID, Message: w.messages})
}

// enqueue adds a message to the queue.
func (d *mailDaemon) enqueue(number int) {
	d.h.w.queueIDs++
	d.queue = append(d.queue, queued{number: number, id: fmt.Sprint("Q", d.h.w.queueIDs), arrival: time.Now()})
}

// connect opens a session. One of SMTP is short, and ends with a message.
func (d *mailDaemon) connect() {
	longest := 40
	if story.Queues(d.service) {
		longest = 3
	}
	d.add(session{ends: time.Now().Add(time.Duration(1+d.h.w.rng.IntN(longest)) * time.Second)})
}

// idle opens a session of imap that lasts as long as the step.
func (w *world) idle(s story.Step, h *host) {
	d := h.daemon("imap")
	w.locked(func() { d.add(session{ends: time.Now().Add(s.For())}) })
	w.lasts(s)
}

// work does what a daemon does in one tick.
func (d *mailDaemon) work() {
	if !d.up || d.stalls() {
		return
	}
	d.queue = slices.DeleteFunc(d.queue, func(m queued) bool { return m.sent })
	if !d.h.has(noAttempts) {
		d.deliver()
	}
	open := len(d.sessions)
	d.sessions = slices.DeleteFunc(d.sessions, session.isOver)
	for range open - len(d.sessions) {
		if story.Queues(d.service) {
			d.accept()
		}
	}
}

// interruptDeliveries makes the daemon send its messages again. After a fault, SMTP cannot avoid that.
func (d *mailDaemon) interruptDeliveries(how judge.Kind) {
	for i, m := range d.queue {
		if d.queue[i].sent = false; m.sent && how == judge.Fails {
			d.h.w.log.note(judge.Fact{Kind: judge.Excused, Excuse: judge.SecondCopy, Message: m.number})
		}
	}
}

// strand notes that Roster leaves the queue to itself.
func (d *mailDaemon) strand(how string) {
	keeps := mayKeepMail(d.h.w.state().Maintenance(), d.h.ID)
	for _, m := range d.queue {
		d.h.w.log.note(judge.Fact{Kind: judge.Stranded, Node: d.h.ID, Message: m.number, What: how, KeepsMail: keeps})
	}
}

// wipe replaces a host that is off by a new one with the same id. With forced, the operator has
// accepted the loss of its mail.
func (h *host) wipe(forced bool) {
	h.disks++
	delete(h.w.learnt.sets, h.ID)
	h.w.log.note(judge.Fact{Kind: judge.Wiped, Node: h.ID})
	for _, d := range h.daemons {
		for _, m := range d.queue {
			if forced {
				h.w.log.note(judge.Fact{Kind: judge.Excused, Excuse: judge.Forced, Message: m.number})
			}
		}
		d.queue, d.crashed, d.passed, d.told, d.checkFailed = nil, false, false, false, false
		d.grouping, d.watchdog = 0, watchdog{}
		clear(d.lacked)
		d.assign(judge.Nothing)
	}
}

// hasMail reports whether a message waits anywhere.
func (w *world) hasMail() bool {
	return slices.ContainsFunc(w.hosts, func(h *host) bool {
		return slices.ContainsFunc(h.daemons, func(d *mailDaemon) bool { return len(d.queue) > 0 || story.Queues(d.service) && len(d.sessions) > 0 })
	})
}
