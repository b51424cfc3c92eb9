package users

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/testmail"
)

// demand says what the clients do.
type demand struct {
	users int
	// idlers is the number of users who always have a session in IDLE. They get half of all logins
	// and messages, so that the watcher sees a second host soon.
	idlers int
	// pause is the time between two logins, and between two messages.
	pause time.Duration
	// most limits the logins and messages that are under way. 0: no limit.
	most int
}

// tally is what clients saw in one phase of a test.
type tally struct {
	logins, accepted, deferred, goodbyes int
	slowestLogin                         time.Duration
	// broken has the sessions that failed after their login, without a goodbye.
	failedLogins, broken, bounced []string
	// unanswered has the ids of attempts that were sent whole, and not accepted.
	unanswered []string
}

func (t tally) String() string {
	return fmt.Sprintf("%d logins (%d failed, slowest %v), %d goodbyes, %d broken sessions, %d messages (%d deferrals, %d bounces)",
		t.logins, len(t.failedLogins), t.slowestLogin, t.goodbyes, len(t.broken), t.accepted, t.deferred, len(t.bounced))
}

// load is the clients of a site.
type load struct {
	demand
	front   string
	end     context.CancelFunc
	running sync.WaitGroup

	mu    sync.Mutex
	tally tally
	// accepted has the recipient for each id. Every attempt has its own id.
	accepted map[string]string
	// busy has the beginning of each login and message that has not ended.
	busy map[*time.Time]bool
}

// startLoad runs clients until stop. Deferred messages are tried again until ctx ends.
func startLoad(ctx context.Context, front string, d demand) *load {
	starting, end := context.WithCancel(ctx)
	l := &load{demand: d, front: front, end: end, accepted: map[string]string{}, busy: map[*time.Time]bool{}}
	for i := range d.idlers {
		l.running.Go(func() {
			for pause := time.Duration(i) * d.pause; rest(starting, pause); pause = time.Second {
				l.idle(starting, accounts.User(i))
			}
		})
	}
	l.running.Go(func() {
		// Each client has its own goroutine, so that users who wait do not lower the load of the others.
		for n := 0; rest(starting, d.pause); n++ {
			if l.full() {
				continue
			}
			l.running.Go(func() { l.visit(l.user(n)) })
			l.running.Go(func() { l.send(ctx, l.user(n), n) })
		}
	})
	return l
}

func (l *load) full() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.most > 0 && len(l.busy) >= l.most
}

func (l *load) user(n int) string {
	if n%2 == 0 {
		return accounts.User(rand.IntN(l.idlers))
	}
	return accounts.User(n / 2 % l.users)
}

func (l *load) note(change func(*tally)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.tally)
}

func (l *load) begin() (end func()) {
	began := time.Now()
	l.note(func(*tally) { l.busy[&began] = true })
	return func() { l.note(func(*tally) { delete(l.busy, &began) }) }
}

// finished returns an error while a login or a message from before a moment has not ended.
func (l *load) finished(moment time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for began := range l.busy {
		if began.Before(moment) {
			return fmt.Errorf("a client has waited for %v; %v", since(*began), l.tally)
		}
	}
	return nil
}

func stamped(err error) string { return time.Now().Format(time.StampMilli) + " " + err.Error() }

func (l *load) login(user string) *testmail.IMAP {
	defer l.begin()()
	began := time.Now()
	s, err := login(l.front, user, patience)
	l.note(func(t *tally) {
		t.logins++
		if err != nil {
			t.failedLogins = append(t.failedLogins, stamped(fmt.Errorf("after %v: %w", since(began), err)))
			return
		}
		t.slowestLogin = max(t.slowestLogin, since(began))
	})
	return s
}

func (l *load) ended(user string, err error) {
	l.note(func(t *tally) {
		if errors.Is(err, testmail.ErrGoodbye) {
			t.goodbyes++
		} else if err != nil {
			t.broken = append(t.broken, stamped(fmt.Errorf("%s: %w", user, err)))
		}
	})
}

func (l *load) visit(user string) {
	defer l.begin()()
	if s := l.login(user); s != nil {
		defer s.Close()
		l.ended(user, work(s))
	}
}

func (l *load) idle(ctx context.Context, user string) {
	s := l.login(user)
	if s == nil {
		return
	}
	defer s.Close()
	defer context.AfterFunc(ctx, func() { _ = s.Close() })()
	_ = s.SetDeadline(time.Time{})
	if err := s.Do("SELECT INBOX", "IDLE"); ctx.Err() == nil { // IDLE ends only with the session
		l.ended(user, err)
	}
}

// send tries a message until it is accepted or bounces, as a mail queue does.
func (l *load) send(ctx context.Context, user string, n int) {
	defer l.begin()()
	for attempt := 0; rest(ctx, time.Duration(min(3*attempt, 10))*time.Second); attempt++ {
		id := fmt.Sprintf("%d.%d", n, attempt)
		sent, err := deliver(l.front, user, id)
		l.note(func(t *tally) {
			switch {
			case err == nil:
				t.accepted++
				l.accepted[id] = user
			case isBounce(err):
				t.bounced = append(t.bounced, stamped(err))
			case sent:
				t.deferred++
				t.unanswered = append(t.unanswered, id)
			default:
				t.deferred++
			}
		})
		if err == nil || isBounce(err) {
			return
		}
	}
}

// audit compares the mailboxes with the accepted messages. The load must have ended. extra has the ids
// of stored attempts that were not accepted: the sender has repeated them, so the user has two copies.
func (l *load) audit(address string) (faults, extra []string) {
	copies, recipients := map[[2]string]int{}, map[string]bool{}
	for _, user := range l.accepted {
		recipients[user] = true
	}
	for user := range recipients {
		lines, err := use(address, user, patience, "UID FETCH 1:* BODY.PEEK[]")
		if err != nil {
			faults = append(faults, fmt.Sprintf("the mailbox of %s cannot be read: %v", user, err))
		}
		for _, line := range lines {
			if id, ok := strings.CutPrefix(line, idPrefix); ok {
				copies[[2]string{user, id}]++
				if l.accepted[id] != user {
					extra = append(extra, id)
				}
			}
		}
	}
	for id, user := range l.accepted {
		if n := copies[[2]string{user, id}]; n != 1 {
			faults = append(faults, fmt.Sprintf("%s has %d copies of message %s", user, n, id))
		}
	}
	return faults, extra
}
