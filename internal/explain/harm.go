package explain

import (
	"slices"
	"strconv"

	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// effects has the codes of all effects, the worst one last.
var effects = []string{
	reasons.EffectNone,
	reasons.EffectNotStarted,
	reasons.EffectServed,
	reasons.EffectTaskWaits,
	reasons.EffectOneAddress,
	reasons.EffectMayBeSlow,
	reasons.EffectMailWaits,
	reasons.EffectBelowFloor,
	reasons.EffectUnknown,
	reasons.EffectMayFail,
	reasons.EffectExposed,
	reasons.EffectMailAtRisk,
	reasons.MailboxesAway,
	reasons.UsersOffline,
	reasons.EffectUnserved,
}

// HarmOfCode is greater for a worse effect. It is 0 for any other code.
func HarmOfCode(code string) int { return slices.Index(effects, code) + 1 }

// Harm returns the rank of the worst among some effects.
func Harm(all ...*v1.Reason) int { return HarmOfCode(WorstEffect(all...).GetCode()) }

// WorstEffect returns the first of the worst effects, or nil.
func WorstEffect(all ...*v1.Reason) (worst *v1.Reason) {
	for _, effect := range all {
		if HarmOfCode(effect.GetCode()) > HarmOfCode(worst.GetCode()) {
			worst = effect
		}
	}
	return worst
}

// Share returns the percent of users that an effect names, or 0.
func Share(effect *v1.Reason) int {
	percent, _ := strconv.Atoi(effect.GetArgs()["percent"]) // most effects have none
	return percent
}

// SameHarm reports whether two effects have one code, and hit about the same share of the users.
func SameHarm(a, b *v1.Reason) bool {
	const leastDifference = 10
	return a.GetCode() == b.GetCode() && max(Share(a)-Share(b), Share(b)-Share(a)) < leastDifference
}

// FailsClients reports whether an effect says that clients fail, or that some may.
func FailsClients(effect *v1.Reason) bool {
	return Is(effect, reasons.EffectMayFail, reasons.MailboxesAway, reasons.UsersOffline, reasons.EffectUnserved)
}

// Unsafe reports whether a finding is about an unsafe state: mail runs, but it may be damaged, or is open to
// abuse. Roster refuses to create such a state. It leaves one that exists, since a refusal would stop mail.
func Unsafe(f *v1.Finding) bool {
	return AnyIs(f.GetEffects(), reasons.EffectMailAtRisk, reasons.EffectExposed, reasons.EffectOneAddress)
}

// AnyIs reports whether one of some effects has one of the codes.
func AnyIs(all []*v1.Reason, codes ...string) bool {
	return slices.ContainsFunc(all, func(r *v1.Reason) bool { return slices.Contains(codes, r.GetCode()) })
}

// Headline returns the state for people. It promises nothing that a finding contradicts.
func Headline(s *v1.Status) string {
	faults := slice.Filter(s.GetFindings(), func(f *v1.Finding) bool { return len(f.GetEffects()) > 0 })
	switch {
	case s.GetState() == v1.StatusState_STATUS_STATE_OK && len(faults) > 0:
		return "OK, with " + english.Count(len(faults), "warning")
	case s.GetState() == v1.StatusState_STATUS_STATE_DEGRADED && lacksNodes(s):
		return "DEGRADED"
	}
	return reasons.State(s.GetState())
}

// lacksNodes reports whether a service has not reached its floor, or some users have no node.
func lacksNodes(s *v1.Status) bool {
	for _, row := range s.GetServices() {
		if row.GetReady() < row.GetFloor() {
			return true
		}
	}
	return slices.ContainsFunc(s.GetFindings(), func(f *v1.Finding) bool {
		return AnyIs(f.GetEffects(), reasons.EffectUnserved, reasons.MailboxesAway)
	})
}
