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
	"roster/server/moment"
	"roster/server/status/problems"
)

// tracked is an incident as it is now.
type tracked struct {
	*v1.Incident
	// event is its newest event, or nil.
	event *v1.Event
	// faults are its present ones. changed is when their number last changed.
	faults  []fault
	changed time.Time
	// recovered is since when it has no cause and no client fails, or zero. returned is when that last ended.
	recovered, returned time.Time
	// explained is when one of its faults last had a known cause, and not only a symptom.
	explained time.Time
	// signatures has those of all causes that this leader has seen in it.
	signatures map[string]bool
	// mainHarm is the rank of the worst effect that its main cause has had.
	mainHarm int
	// silences has those of its nodes that may still turn out to be restarts of agents.
	silences []*silence
	// hadOtherCause stays true when a silence takes the place of that cause among the stored ones.
	hadOtherCause bool
}

func newTracked(i *v1.Incident) *tracked {
	return &tracked{Incident: i, signatures: map[string]bool{}}
}

// update adds its present faults to an incident, and returns their effects. taken has those of newer incidents.
func (i *tracked) update(taken []*v1.Reason, now time.Time) (effects []*v1.Reason) {
	origins, nodes := i.addFaults(i.faults)
	for _, o := range origins {
		effects = append(effects, o.effects...)
	}
	effects = withSharesAdded(effects)
	effect := worstOf(effects)
	hasCause := slices.ContainsFunc(origins, func(o *origin) bool { return weight(o.cause) > 0 })
	if hasCause || explain.FailsClients(effect) {
		i.resume(now)
	} else {
		i.noteRecovery(now)
	}
	i.noteSilences()
	i.noteLastingSymptoms(origins, nodes, now)
	if i.lostHostsHaveNoMember() {
		for _, o := range slice.Filter(origins, func(o *origin) bool { return isOfMembers(o.cause) }) {
			addOwnCause(i.Incident, o.cause)
		}
	}

	getsWorse := isActive(i.Incident) && explain.Harm(effect) > explain.Harm(lastPeriod(i.Incident).GetEffect())
	own := slice.Filter(effects, func(e *v1.Reason) bool { return !isTold(e, taken) })
	if getsWorse && isTold(effect, taken) {
		addOthers(lastPeriod(i.Incident), own)
		return effects
	}
	for _, o := range origins {
		addObstacles(i.Incident, o.obstacles)
	}
	i.chooseMainCause(origins, nodes)
	began := i.beginningOf(effect, now)
	i.settleDoubts(effect, now)
	if !i.recovered.IsZero() && !isActive(i.Incident) { // a late consequence is no return
		began = lastPeriod(i.Incident).GetEndTime().AsTime()
		setEffect(i.Incident, effect, began)
	}
	setEffect(i.Incident, effect, now)
	if began.Before(lastPeriod(i.Incident).GetStartTime().AsTime()) {
		backdate(i.Incident, effect, began)
	}
	addOthers(lastPeriod(i.Incident), own)
	return effects
}

// addFaults records the causes, keys and nodes of some faults. It returns their origins, and the nodes of each.
func (i *tracked) addFaults(faults []fault) (origins []*origin, nodes map[*origin][]string) {
	nodes = map[*origin][]string{}
	for _, f := range faults {
		if !slices.Contains(origins, f.origin) {
			origins = append(origins, f.origin)
		}
		if f.node != "" {
			nodes[f.origin] = append(nodes[f.origin], f.node)
		}
		i.Keys = append(i.Keys, f.key)
	}
	for _, o := range origins {
		i.noteCause(onlyAbout(o.cause, nodes[o]), o.effect())
		i.signatures[o.signature] = true
		if weight(o.cause) > 0 {
			i.Nodes = append(i.Nodes, nodes[o]...)
		}
	}
	i.Keys, i.Nodes = problems.Sorted(i.Keys), problems.Sorted(i.Nodes)
	return origins, nodes
}

// noteCause records a cause. If that is the main one, it also records its effect.
func (i *tracked) noteCause(cause, effect *v1.Reason) {
	before := cmp.Or(i.GetCauses()...)
	addCause(i.Incident, cause)
	main := i.GetCauses()[0]
	if weight(main) != weight(before) { // it has taken the place of a symptom
		i.mainHarm = 0
	}
	if sameCause(main, cause) {
		i.mainHarm = max(i.mainHarm, explain.Harm(effect))
	}
}

// outlastsAfter is how long a symptom may go on without a known cause before it is a cause itself.
const outlastsAfter = time.Minute

// noteLastingSymptoms records unknown health that the known causes no longer explain. For example, a process
// can stay deaf when its store is back.
func (i *tracked) noteLastingSymptoms(origins []*origin, nodes map[*origin][]string, now time.Time) {
	if i.explained.IsZero() || slices.ContainsFunc(origins, func(o *origin) bool { return weight(o.cause) == 2 }) {
		i.explained = now
	}
	for _, o := range origins {
		if explain.Is(o.cause, reasons.ObservationUnknown) && now.Sub(i.explained) >= outlastsAfter {
			addOwnCause(i.Incident, onlyAbout(o.cause, nodes[o]))
		}
	}
}

// beginningOf returns since when users have had the present effect. If Roster has only just learnt the effect of
// a fault, it has lasted since the newest fault began.
func (i *tracked) beginningOf(effect *v1.Reason, now time.Time) time.Time {
	var newest time.Time
	isNews := false
	for _, f := range i.faults {
		if !f.isMember { // a member has no clients, and is missed at another time than its host
			newest = moment.Later(newest, f.began)
		}
		hadNoClients := isSilence(f.cause) && f.record != nil && len(usedServices(f.record)) == 0
		isSettled := f.inDoubt && !f.isDoubt() && !hadNoClients
		isNews = isNews || f.seen.Equal(now) || isSettled
	}
	isMove := isActive(i.Incident) && !explain.FailsClients(effect) // clients move only when Roster knows
	if !isNews || isMove || now.Sub(newest) >= longestDoubt {
		return now
	}
	return newest
}

// noteRecovery notes that the causes of an incident have gone.
func (i *tracked) noteRecovery(now time.Time) {
	hadCause := slices.ContainsFunc(i.GetCauses(), func(cause *v1.Reason) bool { return weight(cause) > 0 })
	if hadCause && i.recovered.IsZero() {
		i.recovered = now
	}
}

// resume ends a recovery, if there is one. Stand-ins that outlasted the fault do not hide it.
func (i *tracked) resume(now time.Time) {
	if !i.recovered.IsZero() {
		takeBack(i.Incident, i.recovered)
		i.recovered, i.returned = time.Time{}, now
	}
	i.EndTime = nil
}

// lostHostsHaveNoMember reports whether hosts are down, and status names no member in their findings. A silent
// member is then another fault.
func (i *tracked) lostHostsHaveNoMember() bool {
	lost := slice.Filter(i.faults, func(f fault) bool { return explain.Is(f.cause, reasons.NodeDown) })
	return len(lost) > 0 && !slices.ContainsFunc(lost, func(f fault) bool { return f.node == "" })
}

// chooseMainCause puts the cause of the worst effect first. Of several, it takes the one with most nodes.
// The incident may have that effect already, since a lost host's users are offline before it counts as down.
func (i *tracked) chooseMainCause(origins []*origin, nodes map[*origin][]string) {
	for _, o := range origins {
		first, harm := i.GetCauses()[0], explain.Harm(o.effect())
		order := cmp.Or(cmp.Compare(harm, i.mainHarm), cmp.Compare(len(nodes[o]), len(explain.Nodes(first))))
		if order > 0 && harm >= explain.Harm(i.GetEffect()) && weight(o.cause) == weight(first) {
			putFirst(i.Incident, onlyAbout(o.cause, nodes[o]))
			i.mainHarm = harm
		}
	}
}

// continuesWith reports whether a fault with one of its keys belongs to an incident. After its subject has
// worked again, another cause does not. Neither does a host that is lost long after its member.
func (i *tracked) continuesWith(f fault, now time.Time) bool {
	isFirstHost := len(i.GetNodes()) == 0 && explain.Is(f.cause, reasons.NodeDown)
	if isFirstHost && now.Sub(i.GetStartTime().AsTime()) >= together {
		return false
	}
	takesNewCauses := i.goesOn() && !i.hasOwnSymptom(now)
	return takesNewCauses || isOfMembers(f.cause) || i.knows(f)
}

// hasOwnSymptom reports whether an incident has only symptoms, and a later cause cannot explain them. They have lasted
// by themselves, or have ended once. For example, a firewall fails a verifier's test for minutes, and then a daemon
// gets sick. A silence or an unknown effect still waits for its explanation.
func (i *tracked) hasOwnSymptom(now time.Time) bool {
	if weight(cmp.Or(i.GetCauses()...)) != 1 || slices.ContainsFunc(i.GetCauses(), isSilence) || explain.Is(i.GetEffect(), reasons.EffectUnknown) {
		return false
	}
	return now.Sub(i.GetStartTime().AsTime()) >= outlastsAfter || i.GetOccurrences() > 1
}

// goesOn reports whether an incident has not recovered.
func (i *tracked) goesOn() bool { return isActive(i.Incident) && i.recovered.IsZero() }

// knows reports whether a fault brings no new cause.
func (i *tracked) knows(f fault) bool {
	// A host that returns has a stopped daemon for a moment. That says nothing about a later fault of the daemon.
	hostHasReturned := i.signatures[reasons.NodeDown] && !i.goesOn()
	if hostHasReturned && f.signature == reasons.DaemonFails && weight(f.cause) == 2 {
		return false
	}
	isSignOfKnownLoss := f.signature == reasons.NodeSuspect && i.signatures[reasons.NodeDown]
	return i.signatures[f.signature] || isSignOfKnownLoss || weight(f.cause) == 0
}

// isOtherCause reports whether a node of an incident now fails for a cause that came long after the known one.
func (i *tracked) isOtherCause(f fault, now time.Time) bool {
	isLate := now.Sub(moment.Later(i.GetStartTime().AsTime(), i.returned)) >= together
	isCause := func(cause *v1.Reason) bool { return weight(cause) == 2 }
	isNewCause := explain.Is(f.cause, serviceFaults...) && isCause(f.cause) && !i.knows(f)
	return isLate && isNewCause && slices.ContainsFunc(i.GetCauses(), isCause)
}

// release gives up a fault that gets its own incident.
func (i *tracked) release(s *sighting) {
	i.faults = slices.DeleteFunc(i.faults, func(f fault) bool { return f.key == s.key })
	delete(i.signatures, s.signature)
	if at := indexOfCause(i.GetCauses(), s.cause); at >= 0 && len(i.GetCauses()) > 1 {
		i.Causes = slices.Delete(i.Causes, at, at+1)
	}
	i.Obstacles = slices.DeleteFunc(i.Obstacles, func(r *v1.Reason) bool { return indexOfCause(s.obstacles, r) >= 0 })
	if len(i.faults) == 0 {
		takeBack(i.Incident, s.began)
	}
}

// onlyAbout returns a cause without the nodes of other incidents.
func onlyAbout(cause *v1.Reason, nodes []string) *v1.Reason {
	if len(nodes) == 0 || len(explain.Values(cause, "nodes")) <= len(nodes) {
		return cause
	}
	cause = proto.CloneOf(cause)
	cause.Args["nodes"] = reasons.List(problems.Sorted(nodes))
	delete(cause.Args, "place")
	if cause.GetCode() == reasons.SafeModeSilent {
		cause.Args["silent"] = reasons.Number(len(nodes))
	}
	return cause
}

// quieten ends an incident without faults, once it has been quiet for long enough. That time doubles with
// each return, so a fault that flaps soon stops causing events.
func (i *tracked) quieten(now time.Time) {
	endPeriod(i.Incident, now)
	i.noteRecovery(lastPeriod(i.Incident).GetEndTime().AsTime())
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
	// quietAfter is how long after the end of a fault its last event may still say that it lasts.
	quietAfter = 15 * time.Second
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

// hasReturnedOften reports whether the number of occurrences has grown by over a quarter since the newest event.
// That keeps the count near the truth, and a thousand returns need only 30 such events.
func (i *tracked) hasReturnedOften() bool {
	written := i.event.GetIncident().GetOccurrences()
	return i.GetOccurrences() > written+written/4
}

// hasBeenQuiet reports whether the last period ended at least quietAfter ago.
func (i *tracked) hasBeenQuiet(now time.Time) bool {
	end := lastPeriod(i.Incident).GetEndTime()
	return end != nil && now.Sub(end.AsTime()) >= quietAfter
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
	case written.GetVersion() < promptEvents, isActive(written) && i.hasBeenQuiet(now):
		return true
	case i.hasReturnedOften():
		return true
	}
	return now.Sub(at) >= doubled(5*time.Second, int(written.GetVersion())-promptEvents, longestPause)
}
