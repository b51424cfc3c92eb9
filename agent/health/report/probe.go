package report

import (
	"errors"
	"fmt"
	"slices"

	"roster/agent/health/probe"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// warnPortNotTried is the code of the notice for ErrPortNotTried.
const warnPortNotTried = "PORT_NOT_TRIED"

// MayStillStart is the code of the notice of UnclearStart. Members store a new text only with another code.
const MayStillStart = "MAY_STILL_START"

// ErrPortNotTried is for a port that may take connections only from the balancer.
var ErrPortNotTried = errors.New("one port is not tried")

// errNoBalancerTrusted is for a port that clients cannot use at all.
var errNoBalancerTrusted = errors.New("by its config, the daemon does not trust the balancer either")

// MarkNotTried returns the probe results of a service, with ErrPortNotTried for each port that has never
// trusted this host. That needs another port that answers. answered says which ports have ever answered.
func MarkNotTried(results []error, answered map[int]bool, refusesBalancers func() bool) []error {
	marked := slices.Clone(results)
	for i, err := range results {
		switch {
		case !errors.Is(err, probe.ErrDistrusted):
		case refusesBalancers():
			marked[i] = fmt.Errorf("%w: %w, and the balancer's address too", errNoBalancerTrusted, err)
		case !answered[i] && slices.Contains(results, nil):
			marked[i] = fmt.Errorf("%w: %w", ErrPortNotTried, err)
		}
	}
	return marked
}

// WorstProbe returns the first error among some results. ErrPortNotTried comes last.
func WorstProbe(results []error) (worst error) {
	for _, err := range results {
		if errors.Is(err, ErrPortNotTried) {
			worst = err
		} else if err != nil {
			return err
		}
	}
	return worst
}

// UnclearStart returns the notice for a new daemon that closes connections. It is too early to suspect a ban.
func UnclearStart(err error) *v1.Notice {
	n := UnknownHealth(fmt.Errorf("the daemon may still be starting: %w", err))
	n.Code = MayStillStart
	return n
}

// UnclearProbe returns the notice for a probe that ended with probe.ErrUnknown.
func UnclearProbe(err error) *v1.Notice {
	if errors.Is(err, ErrPortNotTried) {
		return diagnosis.Of(err).Advice(warnPortNotTried)
	}
	if diagnosis.Of(err).Fix == "" {
		err = diagnosis.Errorf("%w; fix: read the daemon's log, and exempt this host's addresses from bans and rate limits", err)
	}
	return UnknownHealth(err)
}
