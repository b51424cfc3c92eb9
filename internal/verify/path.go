package verify

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/internal/verify/plan"
	"roster/internal/verify/session"
	v1 "roster/proto/roster/v1"
)

const (
	passed   = v1.VerifyOutcome_VERIFY_OUTCOME_PASSED
	failed   = v1.VerifyOutcome_VERIFY_OUTCOME_FAILED
	notTried = v1.VerifyOutcome_VERIFY_OUTCOME_NOT_TRIED
)

// path is a target, and what has happened there in this round. One goroutine at a time uses it.
type path struct {
	session.Client
	// done is true once its work has ended. It has passed if there is no error.
	done bool
	err  error
	took time.Duration
	// wasClosed is true once an SMTP port has closed a connection before the login.
	wasClosed bool
}

// pathKey names a path from round to round.
type pathKey struct{ service, address string }

func (p *path) key() pathKey { return pathKey{p.Service, p.Address()} }

func (v *Verifier) newPath(t plan.Target, g *gate) *path {
	p := &path{Target: t, Trust: v.config.Trust, Patience: v.config.Wait}
	if t.Blocked() {
		p.done, p.err = true, &session.Error{Obstacle: t.Obstacle, Answer: t.Why}
		return p
	}
	p.Login, p.Password = g.login, g.history.password
	p.Attempt = func(login func() error) error { return g.attempt(door{t.Host(), t.Service}, login) }
	return p
}

// end notes the result of work that began at some time. The first error stays. After the end of the
// round, an error says nothing about the server.
func (p *path) end(ctx context.Context, began time.Time, err error) {
	if p.err == nil && ctx.Err() == nil {
		p.done, p.err, p.took = true, err, time.Since(began)
	}
}

// pending returns the paths whose work has not ended.
func pending(paths []*path) []*path {
	return slice.Filter(paths, func(p *path) bool { return !p.done })
}

func ofService(paths []*path, service string) []*path {
	return slice.Filter(paths, func(p *path) bool { return p.Service == service })
}

// needsEarlierStep returns the error for a step that was not tried, because another one did not pass.
func needsEarlierStep(step v1.VerifyStep, why string) error {
	return &session.Error{Step: step, Obstacle: v1.VerifyObstacle_VERIFY_OBSTACLE_EARLIER_STEP, Answer: why}
}

func (p *path) result() *v1.VerifyResult {
	err := p.err
	if !p.done {
		err = needsEarlierStep(v1.VerifyStep_VERIFY_STEP_UNSPECIFIED, "the round reached its time limit")
	}
	why := session.Explain(err)
	result := &v1.VerifyResult{
		Node: p.Node, Via: p.Via, Service: p.Service, Address: p.Address(), User: p.Account.Address,
		Step: why.Step, Obstacle: why.Obstacle, Duration: durationpb.New(p.took),
		Answer: diagnosis.OneLine(withoutPassword(why.Answer, p.Login, p.Password), longestAnswer),
	}
	switch {
	case err == nil:
		result.Outcome = passed
	case why.Obstacle != v1.VerifyObstacle_VERIFY_OBSTACLE_UNSPECIFIED:
		result.Outcome = notTried
	default:
		result.Outcome = failed
	}
	return result
}
