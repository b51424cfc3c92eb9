package mailflow

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

const (
	// Mail waits untried if no message leaves its stage for this long. Postfix looks for requeued mail once a minute.
	incomingWithin  = 45 * time.Second
	submittedWithin = time.Minute
	// attemptTakes is the age from which a delivery without a result counts as failed.
	attemptTakes = 10 * time.Second
	// newFor is how long a message is new.
	newFor = 10 * time.Minute
	// Failures are a stall once the first message has waited for stallsAfter, and until the last one has for endsAfter.
	stallsAfter = 30 * time.Second
	endsAfter   = 2 * time.Minute
	// A stall for one domain needs this many messages in a row.
	failsAfter = 3
	// All mail fails after this many messages in a row, for this many domains.
	allMessages, allDomains = 5, 3
	// mostFailing limits the domains in a report.
	mostFailing = 3
)

// Judge returns the report on the queue, or nil if it has nothing to say.
func (h *History) Judge(now time.Time) *v1.MailFlow {
	streaks := h.streaks()
	f := &v1.MailFlow{DeliveredDomains: h.answers(streaks)}
	if now.Sub(h.listed) < endsAfter {
		f.Stall, f.FailingDomains = h.stall(streaks), failingDomains(streaks)
	}
	if f.GetStall() == nil && len(f.GetFailingDomains())+len(f.GetDeliveredDomains()) == 0 {
		return nil
	}
	return f
}

// stall returns what shows that the node is at fault, or nil.
func (h *History) stall(streaks []streak) *v1.MailStall {
	switch {
	case h.stands(Incoming, incomingWithin):
		return &v1.MailStall{Kind: v1.MailStallKind_MAIL_STALL_KIND_UNTRIED}
	case h.stands(Submitted, submittedWithin):
		return &v1.MailStall{Kind: v1.MailStallKind_MAIL_STALL_KIND_NOT_PICKED_UP}
	}
	for _, s := range streaks {
		if untried := s.at(inDaemon); h.lasts(untried, 1) {
			return untried.stall(v1.MailStallKind_MAIL_STALL_KIND_UNTRIED, "")
		}
		if local := s.at(onHost); h.lasts(local, failsAfter) {
			return local.stall(v1.MailStallKind_MAIL_STALL_KIND_ON_HOST, "")
		}
		// A failure from before the peer's delivery shows only that the destination was down then.
		q := h.questions[s.domain()]
		failsAlone := q.peer != "" && s.last().After(q.answered)
		if failsAlone && h.lasts(s, failsAfter) {
			return s.stall(v1.MailStallKind_MAIL_STALL_KIND_PEER_DELIVERS, q.peer)
		}
	}
	return h.allFail(streaks)
}

// allFail returns a stall if mail for several domains keeps arriving, and none leaves. The dead
// addresses of one bulk sending arrive together.
func (h *History) allFail(streaks []streak) *v1.MailStall {
	var worked time.Time
	for _, t := range h.reached {
		if t.After(worked) {
			worked = t
		}
	}
	var all streak
	domains := 0
	for _, s := range streaks {
		if s.last().After(worked) && !s.isOnPurpose() {
			domains++
			all = append(all, slice.Filter(s, func(f failure) bool { return f.arrival.After(worked) })...)
		}
	}
	slices.SortStableFunc(all, byArrival)
	if domains < allDomains || !h.lasts(all, allMessages) || all.last().Sub(all.first()) < stallsAfter {
		return nil
	}
	return all.stall(v1.MailStallKind_MAIL_STALL_KIND_ALL_FAIL, "")
}

func (h *History) stands(stage Stage, limit time.Duration) bool {
	since, hasMail := h.unmoved[stage]
	return hasMail && h.listed.Sub(since) >= limit
}

// lasts reports whether enough messages have failed for long enough, and still do.
func (h *History) lasts(s streak, messages int) bool {
	return len(s) >= messages && h.listed.Sub(s.first()) >= stallsAfter && h.listed.Sub(s.last()) < endsAfter
}

// answers returns the failing domains of peers to which this node has delivered since it heard of them.
func (h *History) answers(streaks []streak) (domains []string) {
	for domain, q := range h.questions {
		failsHere := slices.ContainsFunc(streaks, func(s streak) bool { return s.domain() == domain })
		if h.delivered[domain].After(q.asked) && !failsHere {
			domains = append(domains, domain)
		}
	}
	slices.Sort(domains)
	return domains
}

// failingDomains names a domain from its first failure, so that peers have answered when enough have followed.
// Domains that wait on purpose come last.
func failingDomains(streaks []streak) (domains []string) {
	kept := slice.Filter(streaks, streak.isOnPurpose)
	streaks = append(slices.DeleteFunc(slices.Clone(streaks), streak.isOnPurpose), kept...)
	for _, s := range streaks[:min(len(streaks), mostFailing)] {
		domains = append(domains, s.domain())
	}
	slices.Sort(domains)
	return domains
}

// streak has failures with no success after them, the oldest first.
type streak []failure

// streaks returns one streak for each domain, the longest first.
func (h *History) streaks() []streak {
	byDomain := map[string]streak{}
	for _, f := range h.failures {
		// Without samples, any number of messages may have left between two failures.
		sampled := !h.sampledFrom.IsZero() && f.arrival.After(h.sampledFrom)
		counts := sampled || f.place == inDaemon
		if counts && f.arrival.After(h.reached[f.domain]) {
			byDomain[f.domain] = append(byDomain[f.domain], f)
		}
	}
	for _, s := range byDomain {
		slices.SortStableFunc(s, byArrival)
	}
	return slices.SortedFunc(maps.Values(byDomain), func(a, b streak) int {
		return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a.domain(), b.domain()))
	})
}

func byArrival(a, b failure) int { return a.arrival.Compare(b.arrival) }

func (s streak) domain() string   { return s[0].domain }
func (s streak) first() time.Time { return s[0].arrival }
func (s streak) last() time.Time  { return s[len(s)-1].arrival }

func (s streak) isOnPurpose() bool { return s[len(s)-1].place == onPurpose }

func (s streak) at(p place) streak {
	return slice.Filter(s, func(f failure) bool { return f.place == p })
}

// stall quotes the oldest failure, since that changes least often.
func (s streak) stall(kind v1.MailStallKind, peer string) *v1.MailStall {
	return &v1.MailStall{Kind: kind, Domain: s.domain(), Error: s[0].text, Peer: peer}
}
