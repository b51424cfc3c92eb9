package incident

import (
	"slices"
	"time"

	"roster/fsm"
	"roster/internal/explain"
	"roster/internal/node"
	"roster/proto/duration"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
	"roster/server/status/problems"
)

// Status says what Roster knows at one moment. This file corrects that by what Roster learns later: when a
// fault began, and whether clients failed while the effect was unknown.

// longestDoubt limits the time of unknown effect that a later failure can explain.
const longestDoubt = 2 * time.Minute

// onset is what was known when a fault was first seen.
type onset struct {
	// seen is that moment. began is when the fault began, as far as Roster knows.
	seen, began time.Time
	// record is that of its node, or nil.
	record *v1.Node
	// inDoubt is true until Roster knows the effect.
	inDoubt bool
	// wentMute means that its node stopped answering, and did not close its session as an ending agent does.
	wentMute bool
}

// lastWord says when a silent node was last heard. wentMute is as in onset.
type lastWord struct {
	at       time.Time
	wentMute bool
}

// learnSilence notes when a node that goes silent was last heard.
func (t *Tracker) learnSilence(e *v1.Event) {
	goesSilent := e.GetKind() == fsm.EventNodeSuspect || e.GetKind() == fsm.EventNodeDown
	if !goesSilent || e.GetBefore() != enum.Word(v1.NodeState_NODE_STATE_UP) {
		return
	}
	heard := e.GetTime().AsTime()
	for _, why := range explain.WithDetails(e.GetReason()) {
		if silence, err := duration.Parse(why.GetArgs()["duration"]); err == nil {
			heard = heard.Add(-silence)
		}
	}
	wentMute := heard.Before(e.GetTime().AsTime())
	// A new leader counts a silence from the start of its term. The host has probably failed with the old leader.
	if heard.Sub(t.election.until).Abs() < 2*time.Second {
		heard = t.election.from
	}
	if t.lastHeard == nil {
		t.lastHeard = map[string]lastWord{}
	}
	t.lastHeard[e.GetNode()] = lastWord{heard, wentMute}
}

// onsetOf returns the onset of a fault that is seen for the first time.
func (t *Tracker) onsetOf(f fault, now time.Time) onset {
	o := onset{seen: now, began: now, record: t.nodes(f.node), inDoubt: isSilence(f.cause) || f.isDoubt()}
	var signs []time.Time
	if isSilence(f.cause) && o.record.GetState() != v1.NodeState_NODE_STATE_UP {
		signs, o.wentMute = append(signs, t.lastHeard[f.node].at), t.lastHeard[f.node].wentMute
	}
	if explain.Is(f.cause, reasons.DaemonFails, reasons.UserHostFails) {
		for _, a := range o.record.GetAssignments() {
			// After a boot, that time is the beginning of its start, and not of a fault.
			if unready := a.GetUnreadyTime().AsTime(); !unready.Equal(o.record.GetReturnTime().AsTime()) {
				signs = append(signs, unready)
			}
		}
	}
	for _, sign := range signs {
		if now.Sub(sign) < together { // an older one belongs to another fault
			o.began = moment.Earlier(o.began, sign)
		}
	}
	return o
}

// isDoubt reports whether Roster cannot tell the effect of a fault. A finding about several nodes may name
// those that it cannot see.
func (f fault) isDoubt() bool {
	if !explain.Is(f.effect(), reasons.EffectUnknown) {
		return false
	}
	unseen := explain.Nodes(f.effect())
	return f.node == "" || len(unseen) == 0 || slices.Contains(unseen, f.node)
}

// settleDoubts replaces the time in which Roster could not tell the effect, if those nodes are now known to fail.
// Their clients have failed meanwhile. present is the effect that status has now.
func (i *tracked) settleDoubts(present *v1.Reason, now time.Time) {
	began := now
	var services []string
	anySilent := false
	for at, f := range i.faults {
		if !f.inDoubt || f.isDoubt() {
			continue
		}
		i.faults[at].inDoubt = false
		hasFailed := explain.Is(f.cause, reasons.NodeDown, reasons.UserHostLost, reasons.DaemonFails)
		if hasFailed && now.Sub(f.began) < longestDoubt {
			began, services = moment.Earlier(began, f.began), append(services, usedServices(f.record)...)
			anySilent = anySilent || isSilence(f.cause)
		}
	}
	if !began.Before(now) {
		return
	}
	last := lastPeriod(i.Incident)
	if len(services) == 0 {
		otherHadClients := slices.ContainsFunc(i.silences, func(s *silence) bool { return len(usedServices(s.record)) > 0 })
		if !otherHadClients && isActive(i.Incident) && explain.Is(last.GetEffect(), reasons.EffectUnknown) {
			last.Effect = present
			findWorst(i.Incident)
		}
		return
	}
	effect := reasons.New(reasons.EffectMayFail, "services", reasons.List(problems.Sorted(services)), unlessAgent, reasons.Flag(anySilent))
	if !isActive(i.Incident) {
		setEffect(i.Incident, effect, now)
	}
	backdate(i.Incident, effect, began)
}

// usedServices returns the services of a node that had clients, by its last report.
func usedServices(n *v1.Node) (services []string) {
	for _, a := range n.GetAssignments() {
		service := a.GetService()
		hasClients := a.GetWanted() == v1.Wanted_WANTED_SERVING && !node.Unplaced(n, service) && !node.Claim(n, service).GetTask()
		if hasClients && node.Serving(n, service) {
			services = append(services, service)
		}
	}
	return services
}
