package verify

import (
	"fmt"
	"sync"
	"time"

	"roster/internal/verify/plan"
	"roster/internal/verify/session"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// fail2ban's default is a ban after 5 failed logins in 10 minutes.
const (
	// A password that no server accepts waits from firstBackoff to longestBackoff.
	firstBackoff, longestBackoff = 15 * time.Minute, 4 * time.Hour
	// doorBackoff is for one service that has refused the right password twice.
	doorBackoff = 10 * time.Minute
)

// door is a service on a node or at a public address.
type door struct{ host, service string }

// refusal is the last of some refusals of a password in a row.
type refusal struct {
	err   error
	count int
	time  time.Time
}

func (r refusal) again(err error) refusal { return refusal{err, r.count + 1, time.Now()} }

// loginHistory is what earlier rounds know about one password of an account.
type loginHistory struct {
	password string
	worked   bool
	// wrong is set while no server accepts it. doors has the single services that refuse it.
	wrong refusal
	doors map[door]refusal
}

// firstLogins lets one unconfirmed password be tried at a time, for all accounts of a round.
type firstLogins struct {
	sync.Mutex
	stopped bool
	stop    func()
}

// gate decides which logins of an account are tried in one round.
type gate struct {
	login string
	began time.Time
	first *firstLogins

	mu       sync.Mutex
	history  *loginHistory
	accepted bool
	// refusers has the hosts that have refused the password since it was last accepted.
	refusers map[string]bool
	// These are about the logins before one was accepted. The keys are hosts.
	refused    error
	unanswered map[string]bool
	// turns keeps the ports of one door from each adding a failed login.
	turns map[door]*sync.Mutex
}

// newGates reads the passwords. It returns an error if one must not be tried yet. A wrong password calls stop.
func (v *Verifier) newGates(stop func()) (map[plan.Account]*gate, error) {
	gates, first := make(map[plan.Account]*gate), &firstLogins{stop: stop}
	for _, a := range v.config.Accounts {
		password, err := a.Password()
		if err != nil {
			return nil, err
		}
		history := v.logins[a.planned()]
		if history == nil || history.password != password {
			history = &loginHistory{password: password, doors: make(map[door]refusal)}
			v.logins[a.planned()] = history
		}
		if wrong := history.wrong; wrong.err != nil && time.Since(wrong.time) < pause.Doubled(firstBackoff, longestBackoff, wrong.count-1) {
			return nil, wrong.err
		}
		gates[a.planned()] = &gate{
			login: a.login(), began: time.Now(), first: first, history: history,
			refusers: make(map[string]bool), unanswered: make(map[string]bool), turns: make(map[door]*sync.Mutex),
		}
	}
	return gates, nil
}

// attempt runs a login, unless that could lock the account.
func (g *gate) attempt(d door, login func() error) error {
	turn := g.turnAt(d)
	turn.Lock()
	defer turn.Unlock()
	if !g.isAccepted() {
		g.first.Lock()
		defer g.first.Unlock()
		if g.first.stopped {
			return needsEarlierStep(v1.VerifyStep_VERIFY_STEP_LOGIN, "a password is wrong")
		}
	}
	if err := g.objection(d); err != nil {
		return err
	}
	err := login()
	if wrong := g.note(d, err); wrong {
		g.first.stopped = true
		g.first.stop()
	}
	return err
}

func (g *gate) turnAt(d door) *sync.Mutex {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.turns[d] == nil {
		g.turns[d] = new(sync.Mutex)
	}
	return g.turns[d]
}

func (g *gate) isAccepted() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.accepted
}

// objection returns the result of a login that must not be tried, or nil.
func (g *gate) objection(d door) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch last := g.history.doors[d]; {
	case !last.time.Before(g.began), last.count > 1 && time.Since(last.time) < doorBackoff:
		return last.err
	case g.accepted && len(g.refusers) > 1:
		return needsEarlierStep(v1.VerifyStep_VERIFY_STEP_LOGIN, "two hosts in a row have refused the password, so it may just have changed")
	case g.accepted:
		return nil
	case g.refusers[d.host], g.unanswered[d.host], len(g.unanswered) >= mostUnanswered:
		return needsEarlierStep(v1.VerifyStep_VERIFY_STEP_LOGIN, "other logins have failed, and no server has accepted the password")
	}
	return nil
}

// note records the result of a login, and reports whether the password counts as wrong. One that has
// worked before gets a second attempt on another host.
func (g *gate) note(d door, err error) (wrong bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch cause := session.Explain(err).Cause; {
	case err == nil:
		g.accepted = true
		clear(g.refusers)
		delete(g.history.doors, d)
	case cause == session.Silent, cause == session.Closed:
		g.unanswered[d.host] = true
	case cause == session.WrongPassword:
		g.history.doors[d] = g.history.doors[d].again(err)
		g.refusers[d.host] = true
		if g.accepted {
			return false
		}
		g.refused = fmt.Errorf("%s on %s refuses the password of %s: %.200s; fix: correct the password file, or unlock the account",
			d.service, d.host, g.login, withoutPassword(err.Error(), g.login, g.history.password))
		return !g.history.worked || len(g.refusers) > 1
	}
	return false
}

// finish ends the round. It returns an error if the password was refused, and no server accepted it.
func (g *gate) finish() error {
	switch {
	case g.accepted:
		g.history.worked, g.history.wrong = true, refusal{}
	case g.refused != nil:
		g.history.wrong = g.history.wrong.again(g.refused)
		return g.refused
	}
	return nil
}
