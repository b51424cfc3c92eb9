package incident

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// admit gives an incident to each waiting fault that has lasted long enough. present has all faults of the status.
func (t *Tracker) admit(present []fault, now time.Time) {
	earlier := t.incidentsByKey()
	again := t.withTheSameNodes(earlier)
	maps.DeleteFunc(again, func(i *tracked, hasSameNodes bool) bool { return !hasSameNodes || !t.repeatsMainCause(i, present) })
	// A silent member is the first sign of its lost host, so that incident begins with it.
	hostIsLost := slices.ContainsFunc(t.waiting, func(s *sighting) bool { return s.counts() && isSilence(s.cause) })
	due := slice.Filter(t.waiting, func(s *sighting) bool {
		isFirstSign := hostIsLost && isOfMembers(s.cause)
		return s.counts() || isFirstSign
	})
	hasGathered := func(s *sighting) bool { return len(earlier[s.key]) == 0 || now.Sub(s.first) >= gather }

	// Returns come first, so that the faults that come with them find their incident.
	chosen := map[*sighting]*tracked{}
	for _, s := range due {
		i := newest(earlier[s.key], func(i *tracked) bool { return i != s.leaves && again[i] && i.knows(s.fault) })
		if i != nil && hasGathered(s) && t.beganWith(s) == nil {
			i.resume(s.first)
			chosen[s], i.returned = i, s.first
		}
	}
	joining := map[*tracked][]*sighting{}
	for _, s := range due {
		i := cmp.Or(chosen[s], t.beganWith(s))
		if i == nil && hasGathered(s) {
			i = t.add(&v1.Incident{Kind: s.kind, StartTime: timestamppb.New(s.first)}, now)
		}
		if i != nil {
			chosen[s], joining[i] = i, append(joining[i], s)
		}
	}
	for _, i := range t.recent {
		if len(joining[i]) > 0 {
			i.take(joining[i], now)
		}
	}
	t.waiting = slices.DeleteFunc(t.waiting, func(s *sighting) bool { return chosen[s] != nil })
}

// take adds faults that have waited to an incident.
func (i *tracked) take(waited []*sighting, now time.Time) {
	if slices.ContainsFunc(waited, func(s *sighting) bool { return weight(s.cause) > 0 }) {
		i.resume(waited[0].first)
	}
	if !isActive(i.Incident) {
		first := waited[0]
		addCause(i.Incident, onlyAbout(first.atFirst.cause, strings.Fields(first.node)))
		replay(i.Incident, waited)
	}
	var all []fault
	for _, s := range waited {
		if s.leaves != nil {
			s.leaves.release(s)
		}
		all = append(all, s.fault)
		i.signatures[s.atFirst.signature] = true
		if s.ended.IsZero() {
			s.seen = now // for this incident, it is new
			i.faults = append(i.faults, s.fault)
		}
	}
	i.addFaults(all)
	i.changed = now
}

// withTheSameNodes returns the incidents in which about the same nodes fail again. So the fault of one node and
// an outage of its whole store stay two incidents.
func (t *Tracker) withTheSameNodes(earlier map[string][]*tracked) map[*tracked]bool {
	failing, shared := 0, map[*tracked]int{}
	for _, s := range t.waiting {
		if s.node == "" {
			continue
		}
		failing++
		for _, i := range earlier[s.key] {
			shared[i]++
		}
	}
	again := map[*tracked]bool{}
	for _, i := range t.recent {
		if len(i.GetNodes()) == 0 {
			again[i] = shared[i] == failing // a lost host is not the return of its member's fault
		} else {
			again[i] = 2*shared[i] > max(len(i.GetNodes()), failing)
		}
	}
	return again
}

// repeatsMainCause reports whether all that the main cause of an incident says is true again. Otherwise an incident
// that began again would name a fault that is not there.
func (t *Tracker) repeatsMainCause(i *tracked, present []fault) bool {
	if i.GetEndTime() == nil {
		return true
	}
	origins := map[*origin]bool{}
	for _, f := range present {
		origins[f.origin] = true
	}
	for _, s := range t.waiting { // a short fault may be gone already
		origins[s.origin], origins[s.atFirst] = true, true
	}
	main := cmp.Or(i.GetCauses()...)
	signature := signatureOf(main, t.nodes)
	repeats, failsAgain := false, map[string]bool{}
	for o := range origins {
		isSignOfSameLoss := o.signature == reasons.NodeSuspect && signature == reasons.NodeDown
		isSameFault := o.signature == signature || isSignOfSameLoss
		if isSameFault && sameArguments(main, o.cause, particulars...) && sameArguments(main, o.cause, "step", "working") {
			repeats = true
			for _, name := range nodesAndMembers(o.cause) {
				failsAgain[name] = true
			}
		}
	}
	return repeats && !slices.ContainsFunc(nodesAndMembers(main), func(name string) bool { return !failsAgain[name] })
}

func nodesAndMembers(cause *v1.Reason) []string {
	return explain.Values(cause, "node", "nodes", "member", "members")
}

// beganWith returns the incident that began together with a fault, or from which it may follow. It may return nil.
func (t *Tracker) beganWith(s *sighting) *tracked {
	return newest(t.recent, func(i *tracked) bool {
		if i.GetKind() != s.kind || i.GetEndTime() != nil || i == s.leaves {
			return false
		}
		if weight(s.cause) == 0 && s.first.Sub(i.changed) < together {
			return true
		}
		hadRecovered := !i.recovered.IsZero() && s.first.After(i.recovered)
		if (hadRecovered || i.hasOwnSymptom(s.first)) && !i.knows(s.fault) {
			return false
		}
		// A fault that flaps returns all the time, so a return takes no new cause on other nodes.
		isKnownFromNodes := i.knows(s.fault) && len(i.GetNodes()) > 0
		isRelated := s.node == "" || isKnownFromNodes || slices.Contains(i.GetNodes(), s.node)
		return s.first.Sub(i.GetStartTime().AsTime()) < together || isRelated && s.first.Sub(i.returned) < together
	})
}
