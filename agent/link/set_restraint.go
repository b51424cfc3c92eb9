package link

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/decide"
	v1 "roster/proto/roster/v1"
)

// changeLimits are all reasons that may prevent the agent from applying its set.
type changeLimits struct {
	observe bool
	// host is the reason in the host's freeze file, or "" if there is no file.
	host    string
	freezes []freeze
}

// freeze covers some services until a time on this host's clock.
type freeze struct {
	*v1.FrozenServices
	until time.Time
}

// limitsOf returns the limits that a set contains.
func limitsOf(set *v1.AssignmentSet, now time.Time) changeLimits {
	r := changeLimits{observe: set.GetObserve()}
	for _, f := range set.GetFreezes() {
		lasts := f.GetRemainingDuration().AsDuration()
		if f.GetExpireTime() != nil {
			// If the clock was set back, the freeze must not exceed the member's duration.
			lasts = min(lasts, f.GetExpireTime().AsTime().Sub(now))
		}
		r.freezes = append(r.freezes, freeze{f, now.Add(lasts)})
	}
	return r
}

// withExpireTimes returns a copy of the set in which each freeze has an end time, by
// this host's clock. A restarted agent needs these times to know which freezes in the
// stored set have expired.
func withExpireTimes(set *v1.AssignmentSet, now time.Time) *v1.AssignmentSet {
	set = proto.CloneOf(set)
	for _, f := range set.GetFreezes() {
		f.ExpireTime = timestamppb.New(now.Add(f.GetRemainingDuration().AsDuration()))
	}
	return set
}

// of returns the restraint on a change to the affected services. The host's freeze file
// and a freeze with no_restart protect manual work on the host. They forbid even the
// restart of a crashed daemon.
func (r changeLimits) of(affected []*v1.ServiceClaim) decide.Restraint {
	is := decide.Restraint{Observe: r.observe}
	if r.host != "" {
		is.Why = "this host is frozen: " + r.host
		return is
	}
	for _, f := range r.freezes {
		frozen := slices.ContainsFunc(affected, func(c *v1.ServiceClaim) bool { return slices.Contains(f.GetServices(), c.GetName()) })
		if frozen && (is.Why == "" || is.Restarts && f.GetNoRestart()) {
			is.Why, is.Restarts = f.GetScope()+" is frozen: "+f.GetReason(), !f.GetNoRestart()
		}
	}
	return is
}
