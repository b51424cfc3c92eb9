package mailflow

import (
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
	// A stall of one route, or of a way that the site owns, needs this many messages in a row.
	failsAfter = 3
	// Any way fails after this many messages in a row, for this many domains.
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
		if local := s.onHost(); h.lasts(local, failsAfter) {
			return local.stall(v1.MailStallKind_MAIL_STALL_KIND_ON_HOST, "")
		}
		// A failure from before the peer's delivery shows only that the destination was down then.
		q := h.questions[s.domain()]
		failsAlone := q.peer != "" && s.last().After(q.answered)
		if failsAlone && h.lasts(s, failsAfter) {
			return s.stall(v1.MailStallKind_MAIL_STALL_KIND_PEER_DELIVERS, q.peer)
		}
	}
	for _, s := range h.streaksOfWays(streaks) {
		if local := s.onHost(); h.lasts(local, failsAfter) {
			return local.stall(v1.MailStallKind_MAIL_STALL_KIND_ON_HOST, "")
		}
		if h.wayFails(s) {
			return s.stall(v1.MailStallKind_MAIL_STALL_KIND_ALL_FAIL, "")
		}
	}
	return nil
}

// wayFails reports whether the streak of a way shows more than some dead domains. A relay must answer. On any
// way, mail for several domains must not keep failing. The dead addresses of one bulk sending arrive together.
func (h *History) wayFails(s streak) bool {
	if s.way().Kind == Relay && h.lasts(s.at(onTheWay), failsAfter) {
		return true
	}
	domains := map[string]bool{}
	for _, f := range s {
		domains[f.Domain] = true
	}
	return len(domains) >= allDomains && h.lasts(s, allMessages) && s.last().Sub(s.first()) >= stallsAfter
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
	for _, s := range streaks {
		if len(domains) < mostFailing && !slices.Contains(domains, s.domain()) {
			domains = append(domains, s.domain())
		}
	}
	slices.Sort(domains)
	return domains
}
