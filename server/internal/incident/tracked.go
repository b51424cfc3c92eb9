package incident

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/problems"
)

// update adds its present faults to an incident, and returns their effect. taken has the effects of newer incidents.
func (i *tracked) update(taken []*v1.Reason, now time.Time) (effect *v1.Reason) {
	var origins []*origin
	nodes := map[*origin][]string{}
	for _, f := range i.faults {
		if !slices.Contains(origins, f.origin) {
			origins = append(origins, f.origin)
		}
		if f.node != "" {
			nodes[f.origin] = append(nodes[f.origin], f.node)
		}
		i.Keys = append(i.Keys, f.key)
	}
	for _, o := range origins {
		addCause(i.Incident, onlyAbout(o.cause, nodes[o]))
		if weight(o.cause) > 0 {
			i.Nodes = append(i.Nodes, nodes[o]...)
		}
		effect = worse(effect, o.effect)
	}
	if i.lostHostsHaveNoMember() {
		for _, o := range slice.Filter(origins, func(o *origin) bool { return isOfMembers(o.cause) }) {
			addOwnCause(i.Incident, o.cause)
		}
	}
	i.Keys, i.Nodes = problems.Sorted(i.Keys), problems.Sorted(i.Nodes)

	getsWorse := isActive(i.Incident) && explain.Harm(effect) > explain.Harm(lastPeriod(i.Incident).GetEffect())
	if getsWorse && explain.Harm(taken...) >= explain.Harm(effect) {
		return effect
	}
	for _, o := range origins {
		addObstacles(i.Incident, o.obstacles)
	}
	if i.beganWithItsMember(now) && effect.GetCode() == reasons.EffectMayFail {
		i.Periods[0].Effect = effect
	}
	i.chooseMainCause(origins, nodes)
	setEffect(i.Incident, effect, now)
	return effect
}

// lostHostsHaveNoMember reports whether hosts are down, and status names no member in their findings. A silent
// member is then another fault.
func (i *tracked) lostHostsHaveNoMember() bool {
	lost := slice.Filter(i.faults, func(f fault) bool { return explain.Is(f.cause, reasons.NodeDown) })
	return len(lost) > 0 && !slices.ContainsFunc(lost, func(f fault) bool { return f.node == "" })
}

// chooseMainCause puts the cause of the worst effect first. Of several, it takes the one with most nodes.
func (i *tracked) chooseMainCause(origins []*origin, nodes map[*origin][]string) {
	worst := explain.Harm(i.GetEffect())
	for _, o := range origins {
		first := i.GetCauses()[0]
		order := cmp.Or(cmp.Compare(explain.Harm(o.effect), worst), cmp.Compare(len(nodes[o]), len(explain.Nodes(first))))
		if order > 0 && weight(o.cause) == weight(first) {
			putFirst(i.Incident, onlyAbout(o.cause, nodes[o]))
			worst = explain.Harm(o.effect)
		}
	}
}

// continuesWith reports whether a fault with one of its keys belongs to an incident. After its node has
// worked again, a fault of another kind does not. Neither does a host that is lost long after its member.
func (i *tracked) continuesWith(f fault, now time.Time) bool {
	isFirstHost := len(i.GetNodes()) == 0 && explain.Is(f.cause, reasons.NodeDown)
	if isFirstHost && now.Sub(i.GetStartTime().AsTime()) >= together {
		return false
	}
	return isActive(i.Incident) || !explain.Is(f.cause, serviceFaults...) || i.hasCauseLike(f.cause)
}

func (i *tracked) hasCauseLike(cause *v1.Reason) bool {
	return slices.ContainsFunc(i.GetCauses(), func(known *v1.Reason) bool { return isSilence(known) == isSilence(cause) })
}

// beganWithItsMember reports whether a silent host has so far shown only as a silent member. A new leader
// gives agents time to reconnect, but clients have failed there meanwhile.
func (i *tracked) beganWithItsMember(now time.Time) bool {
	isNew := len(i.GetPeriods()) == 1 && now.Sub(i.GetStartTime().AsTime()) < together
	onlySilence := !slices.ContainsFunc(i.GetCauses(), func(cause *v1.Reason) bool { return !isSilence(cause) })
	return isNew && onlySilence && i.GetEffect().GetCode() == reasons.EffectNone
}

// onlyAbout returns a cause without the nodes of other incidents.
func onlyAbout(cause *v1.Reason, nodes []string) *v1.Reason {
	if len(nodes) == 0 || len(explain.Values(cause, "nodes")) <= len(nodes) {
		return cause
	}
	cause = proto.CloneOf(cause)
	cause.Args["nodes"] = reasons.List(problems.Sorted(nodes))
	delete(cause.Args, "place")
	return cause
}

// quieten ends an incident without faults, once it has been quiet for long enough. That time doubles with
// each return, so a fault that flaps soon stops causing events.
func (i *tracked) quieten(now time.Time) {
	endPeriod(i.Incident, now)
	if i.changed.IsZero() {
		i.changed = now
	}
	end := lastPeriod(i.Incident).GetEndTime()
	if now.Sub(end.AsTime()) >= doubled(10*time.Second, int(i.GetOccurrences())-1, returnsWithin) {
		i.EndTime = end
	}
}

// doubled returns a duration that has doubled some times, up to a limit.
func doubled(d time.Duration, times int, most time.Duration) time.Duration {
	for ; times > 0 && d < most; times-- {
		d *= 2
	}
	return min(d, most)
}

const (
	// promptEvents is how many events of an incident are written without a pause.
	promptEvents = 8
	// longestPause is the longest time for which a change of an incident is not written.
	longestPause = 10 * time.Minute
)

// Due returns the commands that bring the events up to date. Events before keptSince are deleted.
func (t *Tracker) Due(now, keptSince time.Time) (all []*storev1.NoteIncident) {
	for _, i := range t.recent {
		if !i.isDue(now, keptSince) {
			continue
		}
		next := proto.CloneOf(i.Incident)
		next.Version++
		wasOver := i.event == nil || i.event.GetIncident().GetEndTime() != nil
		all = append(all, &storev1.NoteIncident{Incident: next, Begins: wasOver, Worsens: !wasOver && i.hasWorsened()})
	}
	return all
}

// hasWorsened reports whether the effect is worse than the newest event says.
func (i *tracked) hasWorsened() bool {
	return explain.Harm(i.GetEffect()) > explain.Harm(i.event.GetIncident().GetEffect())
}

// isDue reports whether an incident needs an event. Its beginning, its end and a worse effect never wait.
func (i *tracked) isDue(now, keptSince time.Time) bool {
	written, at := i.event.GetIncident(), i.event.GetTime().AsTime()
	switch {
	case written == nil, !proto.Equal(written.GetEndTime(), i.GetEndTime()), i.hasWorsened():
		return true
	case i.GetEndTime() == nil && at.Before(keptSince):
		return true
	case proto.Equal(written, i.Incident):
		return false
	case written.GetVersion() < promptEvents:
		return true
	}
	return now.Sub(at) >= doubled(5*time.Second, int(written.GetVersion())-promptEvents, longestPause)
}
