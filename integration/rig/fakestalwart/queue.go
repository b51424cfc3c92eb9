package fakestalwart

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/smtp"
	"net/textproto"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// These are the times after which a runner looks at the queue without an event.
const (
	firstLook = time.Second
	queueLook = 5 * time.Minute
)

// queueLock is how long a message stays with a process that died while it sent the message.
const queueLock = 10 * time.Minute

// retryAfter has the pauses between the attempts to deliver a message.
var retryAfter = []time.Duration{2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute, 30 * time.Minute, time.Hour, 2 * time.Hour}

// queue wakes the queue runner of a process.
type queue struct {
	due    chan struct{}
	paused atomic.Bool
}

// look makes the runner look at the queue, if the process has one.
func (q *queue) look() {
	select {
	case q.due <- struct{}{}:
	default:
	}
}

// message is an accepted message that was not delivered to all its recipients yet.
type message struct {
	ID    string    `json:"-"`
	From  string    `json:"return_path"`
	To    []string  `json:"recipients"`
	Data  []byte    `json:"data"`
	Tries int       `json:"tries"`
	Next  time.Time `json:"next_retry"`
}

// enqueue stores a message in the queue that all processes share.
func (s *Store) enqueue(m message) (id string, err error) {
	text, err := json.Marshal(m)
	if err != nil {
		return "", err
	}
	for number := time.Now().UnixNano(); ; number++ {
		id = strconv.FormatInt(number, 10)
		if added, err := s.add("queue/"+id, text); added || err != nil {
			return id, err
		}
	}
}

// Queued returns the ids of all messages that are not delivered yet.
func (s *Store) Queued() ([]string, error) {
	entries, err := os.ReadDir(s.path("queue"))
	ids := make([]string, len(entries))
	for i, entry := range entries {
		ids[i] = entry.Name()
	}
	return ids, err
}

// deliverQueue is the queue runner.
func (p *Process) deliverQueue() {
	next := time.NewTimer(firstLook)
	defer next.Stop()
	for {
		select {
		case <-p.alive.Done():
			return
		case <-next.C:
		case <-p.queue.due:
		}
		next.Reset(p.deliverDue())
	}
}

// deliverDue delivers the messages that are due. It returns the time until the next one is due.
func (p *Process) deliverDue() time.Duration {
	ids, err := p.Store.Queued()
	if err != nil {
		p.log("ERROR", "Store error (store.postgresql-error)", "reason", err)
	}
	wait := queueLook
	for _, id := range ids {
		if p.alive.Err() != nil || p.queue.paused.Load() || p.away() {
			break
		}
		if p.config().smarthost != "" { // a slow receiver does not hold up other messages
			p.work.Go(func() { p.deliverAndWake(id) })
		} else if next := p.deliverMessage(id); !next.IsZero() {
			wait = min(wait, max(time.Until(next), 0))
		}
	}
	return wait
}

// deliverAndWake delivers a message beside the runner, and wakes that for the next try.
func (p *Process) deliverAndWake(id string) {
	if next := p.deliverMessage(id); !next.IsZero() {
		time.AfterFunc(time.Until(next), p.queue.look)
	}
}

// deliverMessage tries each recipient once, and returns when to try again. Zero: no
// further try is needed.
func (p *Process) deliverMessage(id string) (next time.Time) {
	f, ok := p.Store.hold("queue/"+id, 0)
	if !ok {
		return next // another process has it
	}
	defer f.Close()
	var m message
	if err := json.NewDecoder(f).Decode(&m); err != nil {
		p.log("ERROR", "Queue error (queue.read-error)", "queueId", id, "reason", err)
		return next
	}
	if time.Now().Before(m.Next) {
		return m.Next
	}
	directory, err := p.directory()
	if err != nil {
		return time.Now().Add(queueLook)
	}
	var left []string
	deferred := false
	for _, to := range m.To {
		account, local := directory.find(to)
		if !local { // if a stop interrupts the delivery, another node repeats it later
			locked := m
			locked.Next = time.Now().Add(queueLock)
			text, _ := json.Marshal(locked)
			_, _ = f.WriteAt(text, 0) // without the lock, the delivery is repeated sooner
		}
		err := p.deliverTo(m, to, account, local)
		if err != nil && p.alive.Err() != nil {
			return next
		}
		if isPermanent(err) {
			p.bounce(m, to, err)
			next = time.Now()
		} else if err != nil {
			p.log("INFO", "Message delivery deferred (delivery.rcpt-to-failed)", "queueId", id, "to", to, "reason", err)
			left, deferred = append(left, to), true
		}
	}
	if len(left) == 0 {
		if err := os.Remove(f.Name()); err != nil {
			p.log("ERROR", "Queue error (queue.write-error)", "queueId", id, "reason", err)
		}
		return next // a bounce may be in the queue now
	}
	m.To = left
	if deferred {
		m.Next = time.Now().Add(retryAfter[min(m.Tries, len(retryAfter)-1)])
		m.Tries++
	}
	text, err := json.Marshal(m)
	if err == nil {
		_, err = f.WriteAt(text, 0)
	}
	if err != nil {
		p.log("ERROR", "Queue error (queue.write-error)", "queueId", id, "reason", err)
	}
	if next.IsZero() {
		next = m.Next
	}
	return next
}

func (p *Process) deliverTo(m message, to, account string, local bool) error {
	switch {
	case local && account == "":
		return &textproto.Error{Code: 550, Msg: "5.1.2 Mailbox does not exist."}
	case local:
		err := p.Store.deliver(account, m.Data)
		if err == nil {
			p.addIndexing(account)
		}
		return err
	}
	return p.relay(m, to)
}

func isPermanent(err error) bool {
	var reply *textproto.Error
	return errors.As(err, &reply) && reply.Code >= 500
}

// relay sends a message to the relay host.
func (p *Process) relay(m message, to string) error {
	address := p.config().smarthost
	if address == "" {
		return &textproto.Error{Code: 550, Msg: "DNS lookup failed: no MX record found."} // the fake does not use DNS
	}
	p.sending.Add(1)
	defer p.sending.Add(-1)
	conn, err := p.Dial(p.alive, address)
	if err != nil {
		return err
	}
	defer context.AfterFunc(p.alive, func() { conn.Close() })()
	if err := conn.SetDeadline(time.Now().Add(10 * time.Minute)); err != nil {
		return errors.Join(err, conn.Close())
	}
	host, _, _ := net.SplitHostPort(address)
	client, err := smtp.NewClient(conn, host)
	if err != nil {
		return errors.Join(err, conn.Close())
	}
	defer func() { _ = client.Close() }()
	if err := client.Hello(p.config().hostname); err != nil {
		return err
	}
	if err := client.Mail(m.From); err != nil {
		return err
	}
	if err := client.Rcpt(to); err != nil {
		return err
	}
	body, err := client.Data()
	if err != nil {
		return err
	}
	if _, err := body.Write(m.Data); err != nil {
		return err
	}
	if err := body.Close(); err != nil {
		return err
	}
	_ = client.Quit() // the message is accepted already
	return nil
}

// bounce tells the sender that a message cannot be delivered.
func (p *Process) bounce(m message, to string, reason error) {
	p.log("INFO", "Message delivery failed (delivery.rcpt-to-rejected)", "to", to, "reason", reason)
	if m.From == "" {
		return
	}
	subject, _, _ := strings.Cut(string(m.Data), "\r\n\r\n")
	report := fmt.Sprintf("From: MAILER-DAEMON@%s\r\nTo: %s\r\nSubject: Failed to deliver message\r\n\r\n%s: %v\r\n\r\n%s\r\n",
		p.config().hostname, m.From, to, reason, subject)
	if _, err := p.Store.enqueue(message{To: []string{m.From}, Data: []byte(report)}); err != nil {
		p.log("ERROR", "Queue error (queue.write-error)", "reason", err)
	}
}
