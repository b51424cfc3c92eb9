// Package verify does a user's work through each node that gets clients, and says where it fails.
// It must not judge a node's health or know what members make of its reports.
//
// Begin at Verifier.Round: package plan chooses the endpoints, a trial does the work of one account with
// package session, and excuse takes back the failures of nodes that have left. Watch repeats rounds.
package verify

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/internal/verify/mark"
	"roster/internal/verify/plan"
	"roster/internal/verify/session"
	v1 "roster/proto/roster/v1"
)

const (
	// DefaultWait is the default of Config.Wait.
	DefaultWait = 20 * time.Second
	// LongestWait is the limit of Config.Wait.
	LongestWait = longestRound / 5
	// longestRound ends a round before another verifier may delete its messages.
	longestRound = mark.Lifetime / 2
	// callWait is how long a call to the members may take.
	callWait = 10 * time.Second
	// The sizes of the longest texts that members take, in bytes.
	longestAnswer, longestFailure = 256, 512
)

// Config says what a verifier does.
type Config struct {
	Accounts []Account
	Plan     plan.Options
	Trust    session.Trust
	// Folder is the path of the WebDAV folder for the test file. Empty: the verifier looks for one.
	Folder string
	// Wait is how long an answer, or the arrival of a message, may take. 0: DefaultWait.
	Wait time.Duration
	// Stale lets any member say from its own state which nodes get clients.
	Stale bool
	// Limit returns the context for one call to the members. It may be nil.
	Limit func(context.Context) (context.Context, context.CancelFunc)
	// Progress hears what the round does next, from several goroutines. It may be nil.
	Progress func(doing string)
}

// Verifier makes one round at a time. It remembers refused passwords from round to round.
type Verifier struct {
	config Config
	author mark.Author
	pace   *pace
	logins map[plan.Account]*loginHistory
	// passed has the paths that passed when they were last tried, and whether they got a PROXY header.
	passed map[pathKey]bool
	faults faultCounts
}

// New returns a verifier.
func New(config Config) *Verifier {
	config.Wait = cmp.Or(config.Wait, DefaultWait)
	if config.Progress == nil {
		config.Progress = func(string) {}
	}
	if config.Limit == nil {
		config.Limit = limitCall
	}
	return &Verifier{
		config: config, author: mark.NewAuthor(), pace: &pace{window: smtpWindow},
		logins: make(map[plan.Account]*loginHistory), passed: make(map[pathKey]bool),
	}
}

func limitCall(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, callWait)
}

// Round tries all endpoints once. It returns an error only if no member answers, or if ctx ends. It
// deletes its messages even then.
func (v *Verifier) Round(ctx context.Context, members grpc.ClientConnInterface) (*v1.VerifyRound, error) {
	began := time.Now()
	before, err := v.readCluster(ctx, members)
	if err != nil {
		return nil, err
	}
	paths, failure := v.try(ctx, before)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	round := &v1.VerifyRound{StartTime: timestamppb.New(began), Duration: durationpb.New(time.Since(began))}
	v.remember(paths)
	if failure != nil {
		round.Failure = diagnosis.OneLine(failure.Error(), longestFailure)
		return round, nil
	}
	for _, p := range paths {
		result := p.result()
		round.Results = append(round.Results, result)
		delivered := plan.Sends(p.Service) && result.GetOutcome() == passed
		if delivered && p.took > round.GetDeliveryDuration().AsDuration() {
			round.DeliveryDuration = durationpb.New(p.took)
		}
	}
	v.faults = v.faults.after(round.GetResults())
	if slices.ContainsFunc(round.GetResults(), mayBeFault) {
		if after, err := v.readCluster(ctx, members); err == nil { // without a member, the failures stand
			round.Results = excuse(round.GetResults(), v.faults, before, after)
		}
	}
	return round, nil
}

func (v *Verifier) remember(paths []*path) {
	for _, p := range paths {
		if p.err != nil {
			delete(v.passed, p.key())
		} else if p.done {
			v.passed[p.key()] = p.SendsHeader
		}
	}
}

// try does the work of all accounts, or returns why the round has stopped.
func (v *Verifier) try(ctx context.Context, c cluster) ([]*path, error) {
	accounts := slice.Map(v.config.Accounts, Account.planned)
	options := v.config.Plan
	options.Balancers = c.balancers
	targets, err := plan.Make(c.traffic, accounts, options)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithTimeout(ctx, longestRound)
	defer stop()
	gates, err := v.newGates(stop)
	if err != nil {
		return nil, err
	}
	paths := slice.Map(targets, func(t plan.Target) *path { return v.newPath(t, gates[t.Account]) })
	each(pending(paths), connectionsAtOnce, func(p *path) {
		p.SendsHeader = v.needsHeader(ctx, p)
	})
	each(accounts, accountsAtOnce, func(a plan.Account) {
		own := slice.Filter(paths, func(p *path) bool { return p.Account == a })
		v.newTrial(own).run(ctx)
	})
	excuseLimited(paths)
	for _, a := range accounts {
		err = cmp.Or(err, gates[a].finish())
	}
	return paths, err
}

func (v *Verifier) needsHeader(ctx context.Context, p *path) bool {
	if p.Endpoint.GetProxyProtocol() == v1.ProxyProtocol_PROXY_PROTOCOL_UNSPECIFIED {
		return false
	}
	if needed, known := v.passed[p.key()]; known {
		return needed
	}
	if plan.Sends(p.Service) {
		v.pace.wait(ctx)
	}
	return p.NeedsHeader(ctx)
}
