package virtual

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"
	"time"

	"roster/agent/health/check"
	"roster/agent/health/probe"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// mailDaemon is the daemon of one service on one host. It records what it really does. Unless a
// method takes a context, the caller has locked the world.
type mailDaemon struct {
	h       *host
	service string
	port    int
	address string
	// starts is how long it usually takes to start.
	starts time.Duration
	// delivered is when its newest delivered message had arrived.
	delivered time.Time

	// running is true while it has a process. up is true once that has started.
	running, up bool
	// mute is true if this process never answers. closed is true while it drains.
	mute, closed bool
	// reopens is true for a moment after a drain was cancelled.
	reopens  bool
	crashed  bool
	watchdog watchdog
	// standby is true while push is assigned and switched off.
	standby bool
	// number changes whenever the process starts or ends. Older timers then do nothing.
	number int
	// pid and ended belong to the process, which other services may share.
	pid   int64
	ended chan struct{}
	// refusedUntil is when the gate opens by itself.
	refusedUntil time.Time
	// sessions has the oldest first. queue has the accepted messages.
	sessions []session
	queue    []queued
	// taken is its log: when it has last got a message from another node, by number. It outlasts the disk.
	taken map[int]time.Time

	// answers is true if it counts for a floor. failed is true if a fault has ended that.
	answers, failed bool
	// answered and failedAt are when it last began and ceased to answer. started is when its process began.
	answered, failedAt, started time.Time
	// noticeWithin is how long its agent could take to notice the fault that began at failedAt.
	noticeWithin time.Duration
	// assigned is when it was last asked to serve.
	assigned time.Time
	wants    judge.Want
	// worked is true if it has greeted clients since it was assigned. greeted is true if it did at the last change.
	worked, greeted bool
	// passed is true if its check has ever passed. told is true if the last check or probe failed.
	passed, told, checkFailed bool
	checkFailedAt             time.Time
	// unchecked names what has started since the last check ended.
	unchecked string
	// lacked has the records that were missing at the last query of its agent.
	lacked map[fault]bool

	// idle is true while it runs only for its users. grouping is the last one in its files.
	idle     bool
	grouping v1.Grouping
	// barred is true if its agent was told that the guard is missing, and has had no proof since.
	barred bool
	// files becomes written, at readBy at the latest.
	files, written userFiles
	readBy         time.Time
	// processes outlive a crash of the daemon. The key is the user.
	processes map[string]*mailProcess
}

func newDaemon(h *host, service string, port int) *mailDaemon {
	starts := 200*time.Millisecond + time.Duration(h.w.rng.Int64N(int64(3*time.Second)))
	return &mailDaemon{h: h, service: service, port: port, address: h.public.Address(port), starts: starts, taken: map[int]time.Time{}, lacked: map[fault]bool{}, processes: map[string]*mailProcess{}}
}

// store returns the store with its mailboxes, or "" if it has none.
func (d *mailDaemon) store() string {
	if story.Queues(d.service) {
		return ""
	}
	return d.h.Store
}

// listens reports whether it accepts connections from its own host.
func (d *mailDaemon) listens() bool { return d.up && !d.mute && !d.closed && !d.reopens }

// stalls reports whether its process does nothing.
func (d *mailDaemon) stalls() bool { return d.h.has(frozen) || d.suffers(hung) }

// greets reports whether it answers a probe.
func (d *mailDaemon) greets() bool { return d.listens() && !d.stalls() }

func (d *mailDaemon) lacksStore() bool {
	return d.store() != "" && d.h.has(storeLost, storeHung, sessionsFail)
}

func (d *mailDaemon) checkFails() bool {
	return d.store() != "" && d.h.has(storeLost, storeHung, wrongCheck, overloaded)
}

func (d *mailDaemon) usable() bool { return d.listens() && !d.h.has(frozen) && !d.unfit() }

// fit reports whether it works, or would once it is started and its gate is open.
func (d *mailDaemon) fit() bool {
	hostWorks := d.h.joined && !d.h.down && !d.stalls() && !d.lacksStore()
	hasProcess := d.running && !d.mute
	canStart := !d.suffers(exits) && !d.suffers(mute)
	wouldHarm := d.isDovecot() && d.h.has(unguarded) || d.wants != judge.Serving && (d.mayNotSend() || d.risksMailboxes())
	return hostWorks && (hasProcess || canStart) && !wouldHarm
}

// risksMailboxes reports whether a start would put a Dovecot without `users` beside another one, or use other
// mailboxes than the hosts that have the service. A host that is off counts, since it serves again after its boot.
func (d *mailDaemon) risksMailboxes() bool {
	return slices.ContainsFunc(d.h.w.hosts, func(h *host) bool {
		if h == d.h || h.daemon(d.service).wants != judge.Serving {
			return false
		}
		switch d.h.w.story.Cluster.Mailboxes {
		case "dovecot", "unnamed":
			return d.service == "imap"
		case "delivered":
			return d.service == "smtp-inbound" && h.Store != d.h.Store
		}
		return false
	})
}

// state returns what a new client finds.
func (d *mailDaemon) state() judge.State {
	open := d.usable()
	switch {
	case open && time.Now().Before(d.refusedUntil):
		return judge.Refused
	case open && d.worked && (d.suffers(hung) || d.lacksStore()):
		return judge.Sick
	case d.greets() && open:
		return judge.Works
	case d.wants != judge.Serving || d.closed || d.reopens:
		return judge.Closed
	case d.h.down || d.h.has(frozen):
		return judge.Silent
	case !d.worked:
		return judge.NeverWorked
	}
	return judge.Dead
}

func (d *mailDaemon) assign(want judge.Want) {
	if want == judge.Serving && d.wants != want {
		d.assigned = time.Now()
	}
	d.wants, d.worked = want, d.worked && want != judge.Nothing || d.greets()
}

const (
	// nextProbe is the longest time until the agent has probed a service that starts, and reported it.
	nextProbe = 1100 * time.Millisecond
	// recovers is the longest time until the members know of the end of a fault: a check and two heartbeats.
	recovers = checkInterval + 5*time.Second
)

// refresh notes whether the service has begun or ceased to answer. how is the kind of fact for the
// second case. No move may rely on a service whose check has begun to fail, even if it works.
func (d *mailDaemon) refresh(how judge.Kind) {
	d.worked = d.worked || d.greets()
	doubted := d.passed && d.checkFails()
	answers := d.greets() && !d.unfit() && !d.lacksStore() && !doubted
	f := judge.Fact{Node: d.h.ID, Service: d.service, Store: d.store()}
	hidden := d.hidesAFault()
	onlyLackedStore := d.greeted && !d.passed && d.store() != ""
	d.greeted = d.greets()
	switch {
	case !answers && hidden:
		d.h.w.log.note(judge.Fact{Kind: judge.Answers, Node: f.Node, Service: f.Service, Store: f.Store, Unnoticed: recovers})
		f.Kind, f.Unnoticed = judge.Fails, d.unnoticed()
	case answers == d.answers:
		d.failed = d.failed || d.listens() && !answers
		return
	case answers && d.failed && onlyLackedStore: // the members never took it for failed
		f.Kind, d.answered = judge.Answers, time.Now()
	case answers && d.failed:
		f.Kind, f.Unnoticed, d.answered = judge.Answers, recovers, time.Now()
	case answers:
		f.Kind, f.Unnoticed, d.answered = judge.Answers, nextProbe, time.Now()
	default:
		f.Kind, f.Unnoticed, d.failedAt = how, d.unnoticed(), time.Now()
		d.noticeWithin = f.Unnoticed
	}
	d.answers, d.failed = answers, !answers && d.listens()
	d.h.w.log.note(f)
}

// hidesAFault reports whether a hang has just ended, and no check has told the agent of a fault that began meanwhile.
func (d *mailDaemon) hidesAFault() bool {
	return d.failed && d.greets() && !d.greeted && d.unchecked == "" && !d.checkFailed
}

// unnoticed returns how long the agent may take to notice that the service does not work.
func (d *mailDaemon) unnoticed() time.Duration {
	switch {
	case !d.listens():
		return 0
	case d.suffers(hung):
		return checkInterval + probe.Timeout
	case d.h.has(storeHung):
		return checkInterval + check.Timeout
	case d.h.has(sessionsFail):
		return judge.Excuses[judge.RealClients].Limit
	}
	return checkInterval + time.Second
}

// agentStarts notes a new agent. If the store hangs and no check has ended since, the time limit of
// the check begins again.
func (d *mailDaemon) agentStarts() {
	d.unchecked, d.told = "agent-restart", false
	if d.failed && !d.checkFailed && d.h.has(storeHung) {
		d.h.disturb(check.Timeout)
	}
}

// startTakes returns how long a start needs. Those before the first step are never slow.
func (d *mailDaemon) startTakes() time.Duration {
	if d.h.Start > 0 && d.h.w.playing {
		return d.h.Start
	}
	return d.starts
}

func (d *mailDaemon) start() {
	d.number++
	if other := d.runningSibling(); other != nil {
		d.pid, d.ended = other.pid, other.ended
	} else {
		d.pid, d.ended = int64(1000*d.port+d.number), make(chan struct{})
	}
	d.running, d.crashed, d.reopens, d.mute = true, false, false, d.suffers(mute)
	d.started, d.unchecked = time.Now(), "start"
	if story.IsTask(d.service) { // no probe can wait for it, so its driver returns only when it runs
		d.up = true
		d.refresh(judge.Fails)
	}
	d.after(d.startTakes(), func() { d.up = true })
}

// after changes the daemon after a time, unless its process has ended by then.
func (d *mailDaemon) after(wait time.Duration, change func()) {
	number := d.number
	time.AfterFunc(wait, func() {
		d.h.w.locked(func() {
			if d.number == number {
				change()
				d.refresh(judge.Fails)
			}
		})
	})
}

// end ends the process. how says whether a fault or the agent does that.
func (d *mailDaemon) end(how judge.Kind) {
	if !d.running {
		return
	}
	if d.runningSibling() == nil {
		close(d.ended)
	}
	d.number++
	d.running, d.up, d.closed, d.crashed = false, false, false, how == judge.Fails
	d.dropSessions(len(d.sessions))
	d.refresh(how)
	d.failed, d.idle, d.watchdog.stray = false, false, false
	d.interruptDeliveries(how)
}

var (
	errRefused  = fmt.Errorf("%w: %w", probe.ErrRefused, syscall.ECONNREFUSED)
	errNoResult = errors.New("the command was killed")
	errGone     = errors.New("the process is gone")
)

func (d *mailDaemon) probe(ctx context.Context) (err error) {
	w := d.h.w
	d.h.enter()
	w.mu.Unlock()
	d.h.waitWhile(ctx, func() bool { return d.listens() && d.suffers(hung) })
	defer w.mu.Unlock()
	switch {
	case !d.listens():
		err = errRefused
	case d.suffers(hung):
		err = probe.ErrTimeout
	}
	d.told = err != nil && d.wants == judge.Serving
	if d.h.has(frozen) { // the agent reads the result when its host runs again
		w.mu.Unlock()
		d.h.enter()
	}
	return err
}

func (d *mailDaemon) check(ctx context.Context) error {
	w := d.h.w
	d.h.enter()
	w.mu.Unlock()
	d.h.waitWhile(ctx, func() bool { return d.h.has(storeHung) })
	defer w.mu.Unlock()
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	if d.h.has(noResult("check")) && ctx.Err() == nil {
		return errNoResult
	}
	if d.unchecked == "start" && ctx.Err() != nil && d.answered.After(d.assigned) {
		d.h.disturb(0) // it came back with a hung store, and only this check shows that it is sick
	}
	for _, s := range d.siblings() {
		s.checked()
	}
	if d.checkFailed {
		return fmt.Errorf("%w: its store does not answer", check.ErrUnhealthy)
	}
	return nil
}

// checked notes the end of a check.
func (d *mailDaemon) checked() {
	d.unchecked, d.checkFailed = "", d.checkFails()
	if d.passed {
		d.refresh(judge.Fails)
	}
	if d.checkFailed {
		d.checkFailedAt = time.Now()
	} else {
		d.passed = true
	}
}

// testPort answers the agent of a host that tests the port of another one.
func (h *host) testPort(ctx context.Context, e *v1.Endpoint) error {
	d := h.w.daemonAt(hostport.Join(e.GetHost(), e.GetPort()))
	isCut := d == nil || h.w.net.IsCut(d.h.ID, h.ID)
	h.enter()
	isSilent, accepts := isCut || d.stalls(), !isCut && d.accepts()
	h.w.mu.Unlock()
	switch {
	case isSilent:
		<-ctx.Done()
		return probe.ErrTimeout
	case !accepts:
		return errRefused
	}
	return nil
}

// knock answers a member that tests the port.
func (d *mailDaemon) knock(ctx context.Context, member string) (net.Conn, error) {
	if d.h.w.net.IsCut(d.h.ID, member) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	d.h.w.mu.Lock()
	defer d.h.w.mu.Unlock()
	if !d.listens() || d.state() == judge.Refused {
		return nil, errRefused
	}
	near, _ := net.Pipe()
	return near, nil
}
