package incident

import (
	"cmp"
	"slices"

	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// One fault can do different harm to each service. This file compares and combines such effects.

// effectsOf returns all effects of a period, without the arguments that describe the period.
func effectsOf(p *v1.IncidentPeriod) []*v1.Reason {
	return append([]*v1.Reason{plain(p.GetEffect())}, p.GetOtherEffects()...)
}

// addEffects records that users had some more effects during a period.
func addEffects(p *v1.IncidentPeriod, more ...*v1.Reason) {
	all := slices.Concat(effectsOf(p), more)
	p.Effect = worstOf(append([]*v1.Reason{p.GetEffect()}, more...))
	p.OtherEffects = besides(p.GetEffect(), all)
}

// addOthers is like addEffects, but keeps the main effect.
func addOthers(p *v1.IncidentPeriod, more []*v1.Reason) {
	p.OtherEffects = besides(p.GetEffect(), slices.Concat(p.GetOtherEffects(), more))
}

func forgetOthers(i *v1.Incident) {
	for _, p := range i.GetPeriods() {
		p.OtherEffects = nil
	}
}

// besides returns the harms that the worst of some effects does not tell, one for each code and the worst first.
func besides(worst *v1.Reason, all []*v1.Reason) (others []*v1.Reason) {
	all = slice.Filter(all, isHarm)
	for len(all) > 0 {
		next := worstOf(all)
		if next.GetCode() != worst.GetCode() && !isTold(next, append([]*v1.Reason{worst}, others...)) {
			others = append(others, next)
		}
		all = slice.Filter(all, func(effect *v1.Reason) bool { return effect.GetCode() != next.GetCode() })
	}
	return others
}

// isHarm reports whether an effect is listed beside a worse one. An unknown effect must name a service.
func isHarm(effect *v1.Reason) bool {
	if explain.Is(effect, reasons.EffectUnknown) {
		return len(explain.Services(effect)) > 0
	}
	return explain.Harm(effect) > explain.HarmOfCode(reasons.EffectServed)
}

// isTold reports whether one of some effects is at least as bad as another one, and for the same users.
func isTold(effect *v1.Reason, told []*v1.Reason) bool {
	return slices.ContainsFunc(told, func(by *v1.Reason) bool {
		// While the effect was unknown, all clients may have failed.
		mayBeWorse := explain.Is(effect, reasons.EffectUnknown) && explain.Is(by, reasons.EffectMayFail)
		areOtherUsers := explain.Is(effect, reasons.UsersOffline) && explain.Is(by, reasons.UsersOffline)
		if explain.Harm(by) < explain.Harm(effect) || mayBeWorse || areOtherUsers {
			return false
		}
		if len(servicesOf(effect)) == 0 || len(servicesOf(by)) == 0 {
			return by.GetCode() == effect.GetCode() && len(servicesOf(by)) == 0
		}
		return includes(servicesOf(by), servicesOf(effect)) && includes(storesOf(by), storesOf(effect))
	})
}

func servicesOf(effect *v1.Reason) []string {
	if explain.Is(effect, reasons.UsersOffline) {
		return []string{"imap"} // it names only a store of Dovecot
	}
	return explain.Services(effect)
}

func storesOf(effect *v1.Reason) []string { return explain.Values(effect, "store", "stores") }

// includes reports whether a list has all of some names. An empty list means all names.
func includes(list, names []string) bool {
	isMissing := func(name string) bool { return !slices.Contains(list, name) }
	return len(list) == 0 || len(names) > 0 && !slices.ContainsFunc(names, isMissing)
}

// sameEffect reports whether one period can have two effects. Clients that fail must be those of the same
// services. A guess stays apart from a known failure, since it may be taken back.
func sameEffect(a, b *v1.Reason) bool {
	sameClients := slices.Equal(explain.Services(a), explain.Services(b)) && isGuess(a) == isGuess(b)
	return explain.SameHarm(a, b) && (sameClients || !explain.FailsClients(a))
}

func worstOf(all []*v1.Reason) (worst *v1.Reason) {
	for _, effect := range all {
		worst = worse(worst, effect)
	}
	return worst
}

// worse returns the worse of two effects. Of two with one code, it returns one that covers both.
func worse(a, b *v1.Reason) *v1.Reason {
	if a.GetCode() != b.GetCode() || a == nil {
		return explain.WorstEffect(a, b)
	}
	if explain.Share(b) > explain.Share(a) {
		return b
	}
	both := withNames(a, b, "services", "stores", "nodes")
	for _, limit := range []string{"services", "stores", unlessAgent} {
		if b.GetArgs()[limit] == "" { // b holds without that limit
			both = withArgument(both, limit, "")
		}
	}
	return both
}

// withSharesAdded returns the effects of several faults, with one for all offline users of a store. Each user has one
// owner, so these shares do not overlap.
func withSharesAdded(effects []*v1.Reason) (all []*v1.Reason) {
	for _, effect := range effects {
		isOfStore := func(other *v1.Reason) bool {
			return explain.Is(other, reasons.UsersOffline) && slices.Equal(storesOf(other), storesOf(effect))
		}
		at := slices.IndexFunc(all, isOfStore)
		if at < 0 || !explain.Is(effect, reasons.UsersOffline) {
			all = append(all, effect)
			continue
		}
		sum := min(100, explain.Share(all[at])+explain.Share(effect))
		all[at] = withArgument(withArgument(all[at], "percent", reasons.Number(sum)), "maybe", cmp.Or(all[at].GetArgs()["maybe"], effect.GetArgs()["maybe"]))
	}
	return all
}
