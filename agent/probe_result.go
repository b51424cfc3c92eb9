package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"roster/agent/internal/health/report"
	"roster/agent/internal/mailserver"
	"roster/agent/probe"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// warnPortNotTried is the code of the notice for errNotTried.
const warnPortNotTried = "PORT_NOT_TRIED"

// mayStillStart is the code of the notice of unclearStart. Members store a new text only with another code.
const mayStillStart = "MAY_STILL_START"

// errNotTried is for a port that may take connections only from the balancer.
var errNotTried = errors.New("one port is not tried")

// errNoBalancerTrusted is for a port that clients cannot use at all.
var errNoBalancerTrusted = errors.New("by its config, the daemon does not trust the balancer either")

// markNotTried returns the probe results of a service, with errNotTried for each port that has never
// trusted this host. That needs another port that answers. answered says which ports have ever answered.
func markNotTried(results []error, answered map[int]bool, refusesBalancers func() bool) []error {
	marked := slices.Clone(results)
	for i, err := range results {
		switch {
		case !errors.Is(err, probe.ErrDistrusted):
		case refusesBalancers():
			marked[i] = fmt.Errorf("%w: %w, and the balancer's address too", errNoBalancerTrusted, err)
		case !answered[i] && slices.Contains(results, nil):
			marked[i] = fmt.Errorf("%w: %w", errNotTried, err)
		}
	}
	return marked
}

// refusesBalancers returns a function that asks a server whether it refuses the balancers' PROXY headers.
func (a *Agent) refusesBalancers(ctx context.Context, server mailserver.Server) func() bool {
	return func() bool {
		judge, knows := mailserver.As[mailserver.ProxyJudge](server)
		return knows && judge.RefusesBalancers(ctx, a.cfg.Balancer.GetAllow())
	}
}

// worstProbe returns the first error among some results. errNotTried comes last.
func worstProbe(results []error) (worst error) {
	for _, err := range results {
		if errors.Is(err, errNotTried) {
			worst = err
		} else if err != nil {
			return err
		}
	}
	return worst
}

// unclearStart returns the notice for a new daemon that closes connections. It is too early to suspect a ban.
func unclearStart(err error) *v1.Notice {
	n := report.UnknownHealth(fmt.Errorf("the daemon may still be starting: %w", err))
	n.Code = mayStillStart
	return n
}

// unclearProbe returns the notice for a probe that ended with probe.ErrUnknown.
func unclearProbe(err error) *v1.Notice {
	if errors.Is(err, errNotTried) {
		return diagnosis.Of(err).Advice(warnPortNotTried)
	}
	if diagnosis.Of(err).Fix == "" {
		err = diagnosis.Errorf("%w; fix: read the daemon's log, and exempt this host's addresses from bans and rate limits", err)
	}
	return report.UnknownHealth(err)
}
