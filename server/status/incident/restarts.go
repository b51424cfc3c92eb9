package incident

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// A node whose agent restarts looks like a lost host. This file corrects the effect once the node is back.

// unlessAgent is the argument of an effect that is not true if only the agent of a silent node is away.
const unlessAgent = "down"

func isGuess(effect *v1.Reason) bool { return effect.GetArgs()[unlessAgent] != "" }

// silence is a time in which a node of an incident was not heard.
type silence struct {
	onset
	// ended is zero until the node is up.
	ended time.Time
	// isReal means that its daemons may have failed too. isRestart means that they have not.
	isReal, isRestart bool
}

func (s *silence) overlaps(p *v1.IncidentPeriod) bool {
	isLater := p.GetEndTime() != nil && !p.GetEndTime().AsTime().After(s.began)
	return !isLater && (s.ended.IsZero() || p.GetStartTime().AsTime().Before(s.ended))
}

// noteSilences remembers the nodes of an incident that have gone silent, and whether it has any other cause.
func (i *tracked) noteSilences() {
	lasts := map[string]bool{}
	for _, s := range i.silences {
		lasts[s.record.GetId()] = s.ended.IsZero()
	}
	for _, f := range i.faults {
		i.hadOtherCause = i.hadOtherCause || isOtherThanSilence(f.cause)
		if isSilence(f.cause) && f.record != nil && !lasts[f.node] {
			lasts[f.node], i.silences = true, append(i.silences, &silence{onset: f.onset, isReal: f.wentMute || hasClosedPorts(f.record)})
		}
	}
}

// excuseRestarts takes back the effects of the times in which only agents were away.
func (i *tracked) excuseRestarts(nodes Nodes, now time.Time) {
	isNews := false
	for _, s := range i.silences {
		if !s.isReal && !s.isRestart {
			s.judge(nodes(s.record.GetId()))
			isNews = isNews || s.isRestart
		}
		if s.ended.IsZero() && nodes(s.record.GetId()).GetState() == v1.NodeState_NODE_STATE_UP {
			s.ended = now
		}
	}
	if isNews {
		i.correctPeriods(now)
	}
	// An ended silence matters only beside one that is not judged yet.
	if !slices.ContainsFunc(i.silences, func(s *silence) bool { return s.ended.IsZero() || !s.isReal && !s.isRestart }) {
		i.silences = nil
	}
}

// judge looks at the present record of a node that was silent.
func (s *silence) judge(n *v1.Node) {
	switch isBack := n.GetState() == v1.NodeState_NODE_STATE_UP; {
	case n == nil, hasClosedPorts(n), isBack && !hasOnlyANewAgent(s.record, n):
		s.isReal = true
	case isBack:
		s.isRestart = servesAsBefore(s.record, n)
		s.isReal = !s.isRestart && !startsAny(n)
	}
}

// longestUnchecked is how long a daemon that kept running counts as working, although no agent checked it.
const longestUnchecked = 15 * time.Second

// correctPeriods takes back what rested on the guess that hosts were lost. A daemon that kept running may still
// have failed its clients, for example without its store. So a long time with clients on it is unknown.
func (i *tracked) correctPeriods(now time.Time) {
	hasOtherCause := i.hadOtherCause || slices.ContainsFunc(i.GetCauses(), isOtherThanSilence)
	for _, p := range i.GetPeriods() {
		overlapping := slice.Filter(i.silences, func(s *silence) bool { return s.overlaps(p) })
		mayBeReal := slices.ContainsFunc(overlapping, func(s *silence) bool { return !s.isRestart })
		if len(overlapping) == 0 || mayBeReal || p.GetMerged() {
			continue
		}
		isOfSilence := func(effect *v1.Reason) bool { return !hasOtherCause || isGuess(effect) }
		p.OtherEffects = slices.DeleteFunc(p.OtherEffects, isOfSilence)
		beganInSilence := slices.ContainsFunc(overlapping, func(s *silence) bool { return !p.GetStartTime().AsTime().Before(s.began) })
		if !beganInSilence || !isOfSilence(p.GetEffect()) {
			continue
		}
		end := cmp.Or(p.GetEndTime(), timestamppb.New(now)).AsTime()
		isLate := slices.ContainsFunc(overlapping, func(s *silence) bool { return end.Sub(s.began) > longestUnchecked })
		keptClients := explain.Harm(p.GetEffect()) >= explain.HarmOfCode(reasons.EffectUnknown)
		corrected := reasons.New(reasons.EffectNone)
		if hasOtherCause || keptClients && isLate {
			nodes := slice.Map(overlapping, func(s *silence) string { return s.record.GetId() })
			corrected = reasons.New(reasons.EffectUnknown, "nodes", reasons.List(problems.Sorted(nodes)))
		}
		p.Effect = withArgument(corrected, recovery, p.GetEffect().GetArgs()[recovery])
		p.OtherEffects = besides(p.GetEffect(), p.GetOtherEffects())
	}
	findWorst(i.Incident)
}

func isOtherThanSilence(cause *v1.Reason) bool { return weight(cause) > 0 && !isSilence(cause) }

// startsAny reports whether a service of a node is starting. So do all of them until a new agent has reported.
func startsAny(n *v1.Node) bool {
	return slices.ContainsFunc(n.GetReports(), func(r *v1.ServiceReport) bool { return r.GetState() == v1.ServiceState_SERVICE_STATE_STARTING })
}

// hasClosedPorts reports whether a daemon has ended together with the agent of a node.
func hasClosedPorts(n *v1.Node) bool {
	return slices.ContainsFunc(n.GetReports(), health.EndedWithAgent)
}

// hasOnlyANewAgent reports whether a node has a new agent process, and has not booted. If the same agent returns,
// its host may have been frozen, or cut off from the clients too.
func hasOnlyANewAgent(before, after *v1.Node) bool {
	isSameBoot := before.GetBootId() != "" && after.GetBootId() == before.GetBootId()
	return isSameBoot && after.GetProcess() != before.GetProcess()
}

// servesAsBefore reports whether the same processes have the services of a node.
func servesAsBefore(before, after *v1.Node) bool {
	for _, service := range usedServices(before) {
		if !node.StillRuns(after, service) || node.Report(after, service).GetPid() != node.Report(before, service).GetPid() {
			return false
		}
	}
	return true
}
