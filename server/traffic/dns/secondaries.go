package dns

import (
	"slices"
	"sync"
	"time"

	"roster/fsm"
	"roster/fsm/effect"
	"roster/internal/slice"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// grace is how long a secondary may be silent, or have another serial, before status names it.
const grace = 10 * time.Second

// Secondaries has what each member knows of its secondaries. Every member has one, since the leader
// may have no DNS port. The zero value is ready for use, and safe for concurrent use.
type Secondaries struct {
	mu       sync.Mutex
	byMember map[string][]secondary
	// began is the time of the first report.
	began time.Time
}

// secondary is one member's view of a secondary.
type secondary struct {
	*peerv1.Secondary
	// answered is when it last told its serial, and agreed when it last had the wanted one. Both begin
	// with the first report.
	answered, agreed time.Time
	// wanted was the cluster's serial when it last agreed. In a busy cluster, it may never have the newest.
	wanted uint32
}

// lead returns how far its serial is after another one, by RFC 1982.
func (s secondary) lead(serial uint32) int32 { return int32(s.GetSerial() - serial) }

func (s secondary) silent(now time.Time) bool { return s.Serial == nil || now.Sub(s.answered) > grace }

// Note replaces the report of a member.
func (t *Secondaries) Note(member string, report []*peerv1.Secondary, state *fsm.State, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byMember == nil {
		t.byMember, t.began = map[string][]secondary{}, now
	}
	ours := uint32(state.ZoneVersion())
	t.byMember[member] = slice.Map(report, func(r *peerv1.Secondary) secondary {
		s := secondary{answered: now, agreed: now, wanted: ours}
		if i := slices.IndexFunc(t.byMember[member], func(old secondary) bool { return old.GetAddress() == r.GetAddress() }); i >= 0 {
			s = t.byMember[member][i]
		}
		s.Secondary = r
		if r.Serial != nil && r.GetFailure() == "" {
			s.answered = now
			if s.lead(ours) == 0 || s.lead(s.wanted) >= 0 && s.lead(ours) < 0 {
				s.agreed, s.wanted = now, ours
			}
		}
		return s
	})
}

// views returns the views of the present members, and whether all have reported. A secondary is
// silent only if no member hears it.
func (t *Secondaries) views(state *fsm.State, now time.Time) (all []secondary, complete bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if state.Effective().GetDns() == nil {
		return nil, true
	}
	complete = true
	for _, m := range state.Members() {
		views, reported := t.byMember[m.GetId()]
		all, complete = append(all, views...), complete && reported
	}
	return slice.Filter(all, func(s secondary) bool {
		return !s.silent(now) || !slices.ContainsFunc(all, func(o secondary) bool { return o.GetAddress() == s.GetAddress() && !o.silent(now) })
	}), complete
}

// overdue reports whether every member has had the time to report.
func (t *Secondaries) overdue(now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.began.IsZero() && now.Sub(t.began) > grace
}

// Problems names the secondaries that are behind, ahead or unknown. A stale state cannot show that
// one is ahead.
func (t *Secondaries) Problems(state *fsm.State, stale bool, now time.Time) (faults, warnings []*v1.Reason) {
	all, complete := t.views(state, now)
	if len(all) == 0 && !complete && state.HasSecondaries() && t.overdue(now) {
		return []*v1.Reason{reasons.New(reasons.DNSSecondaryUnknown)}, nil // only the silent members know the addresses
	}
	ours, named := uint32(state.ZoneVersion()), map[string]bool{}
	for _, s := range all {
		if now.Sub(s.agreed) <= grace || named[s.GetAddress()] {
			continue
		}
		named[s.GetAddress()] = true
		args := []string{"address", s.GetAddress(), "serial", reasons.Number(s.GetSerial()), "ours", reasons.Number(ours)}
		switch {
		case s.GetNotifyOnly():
			warnings = append(warnings, reasons.New(reasons.DNSSecondaryNotifyOnly, "address", s.GetAddress()))
		case s.silent(now):
			faults = append(faults, reasons.New(reasons.DNSSecondaryUnknown, "address", s.GetAddress(), "error", s.GetFailure()))
		case s.lead(ours) < 0:
			faults = append(faults, reasons.New(reasons.DNSSecondaryBehind, args...))
		case s.lead(ours) > 0 && !stale:
			faults = append(faults, reasons.New(reasons.DNSSecondaryAhead, args...))
		}
	}
	return faults, warnings
}

// Confirmation returns the command that says which zone all secondaries have, or nil if that is unknown.
func (t *Secondaries) Confirmation(state *fsm.State, now time.Time) *storev1.ConfirmZone {
	all, complete := t.views(state, now)
	// After a restore, the members that have secondaries may still be joining.
	if len(all) == 0 && (!complete || state.HasSecondaries() && !t.overdue(now)) {
		return nil
	}
	var lag uint64
	for _, s := range all {
		switch {
		case s.GetNotifyOnly(), now.Sub(s.answered) > effect.MaxDNSWait: // it must not slow every drain
		case s.Serial == nil:
			lag = state.ZoneVersion()
		default:
			lag = max(lag, uint64(max(0, -int64(s.lead(uint32(state.ZoneVersion()))))))
		}
	}
	return &storev1.ConfirmZone{HasSecondaries: len(all) > 0, Version: state.ZoneVersion() - lag}
}
