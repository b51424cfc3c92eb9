package agent

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

// restraint says why an agent may not apply a service's assignment. The zero
// value allows everything.
type restraint struct {
	// observe means that the agent only observes.
	observe bool
	// why is the reason for a freeze, for operators. It is "" if the service is
	// not frozen.
	why string
	// restarts means that a crashed daemon is started again although the
	// service is frozen.
	restarts bool
}

// forbids reports whether the agent may not bring the service to the wanted
// state.
func (r restraint) forbids(wanted v1.Wanted) bool {
	return r.observe || r.why != "" && !(r.restarts && wanted == v1.Wanted_WANTED_SERVING)
}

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
			// If the clock was set back since, the freeze lasts no longer than the member said.
			lasts = min(lasts, f.GetExpireTime().AsTime().Sub(now))
		}
		r.freezes = append(r.freezes, freeze{f, now.Add(lasts)})
	}
	return r
}

// withExpireTimes adds the end time of each freeze, by this host's clock, to a set
// from a member. A restarted agent may read the stored set after a freeze has
// ended.
func withExpireTimes(set *v1.AssignmentSet, now time.Time) *v1.AssignmentSet {
	set = proto.CloneOf(set)
	for _, f := range set.GetFreezes() {
		f.ExpireTime = timestamppb.New(now.Add(f.GetRemainingDuration().AsDuration()))
	}
	return set
}

// of returns the restraint on a change that affects some services. The host's freeze file
// and a freeze with no_restart are for manual work on the host, so not even a crashed
// daemon is started.
func (r changeLimits) of(affected []*v1.ServiceClaim) restraint {
	is := restraint{observe: r.observe}
	if r.host != "" {
		is.why = "this host is frozen: " + r.host
		return is
	}
	for _, f := range r.freezes {
		frozen := slices.ContainsFunc(affected, func(c *v1.ServiceClaim) bool { return slices.Contains(f.GetServices(), c.GetName()) })
		if frozen && (is.why == "" || is.restarts && f.GetNoRestart()) {
			is.why, is.restarts = f.GetScope()+" is frozen: "+f.GetReason(), !f.GetNoRestart()
		}
	}
	return is
}

// replacesProcess reports whether a change of one service replaces the daemon's process.
func replacesProcess(mode v1.ChangeMode) bool {
	return mode == v1.ChangeMode_CHANGE_MODE_OVERLAP || mode == v1.ChangeMode_CHANGE_MODE_RESTART
}
