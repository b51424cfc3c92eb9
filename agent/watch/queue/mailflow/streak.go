package mailflow

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// streak has failures on one way with no success after them, the oldest first.
type streak []failure

// streaks returns one streak for each route.
func (h *History) streaks() []streak {
	byRoute := map[Route]streak{}
	for _, f := range h.failures {
		// Without samples, any number of messages may have left between two failures.
		sampled := !h.sampledFrom.IsZero() && f.arrival.After(h.sampledFrom)
		counts := sampled || f.place == inDaemon
		if counts && f.arrival.After(h.reached[f.Route]) {
			byRoute[f.Route] = append(byRoute[f.Route], f)
		}
	}
	return longestFirst(byRoute)
}

// streaksOfWays joins the streaks of routes into one for each way.
func (h *History) streaksOfWays(ofRoutes []streak) []streak {
	worked := map[Way]time.Time{}
	for route, at := range h.reached {
		raise(worked, route.Way, at)
	}
	byWay := map[Way]streak{}
	for _, s := range ofRoutes {
		if s.last().After(worked[s.way()]) && !s.isOnPurpose() {
			since := slice.Filter(s, func(f failure) bool { return f.arrival.After(worked[s.way()]) })
			byWay[s.way()] = append(byWay[s.way()], since...)
		}
	}
	return longestFirst(byWay)
}

func longestFirst[K comparable](all map[K]streak) []streak {
	for _, s := range all {
		slices.SortStableFunc(s, func(a, b failure) int { return a.arrival.Compare(b.arrival) })
	}
	return slices.SortedFunc(maps.Values(all), func(a, b streak) int {
		return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a.domain(), b.domain()), cmp.Compare(a.way().Name, b.way().Name))
	})
}

func (s streak) domain() string   { return s[0].Domain }
func (s streak) way() Way         { return s[0].Way }
func (s streak) first() time.Time { return s[0].arrival }
func (s streak) last() time.Time  { return s[len(s)-1].arrival }

func (s streak) isOnPurpose() bool { return s[len(s)-1].place == onPurpose }

func (s streak) at(places ...place) streak {
	return slice.Filter(s, func(f failure) bool { return slices.Contains(places, f.place) })
}

// onHost returns the failures that no receiver has caused.
func (s streak) onHost() streak {
	if kind := s.way().Kind; kind != Mailboxes && kind != Filter {
		return nil
	}
	return s.at(onTheWay, atServer)
}

// stall quotes the oldest failure, since that changes least often.
func (s streak) stall(kind v1.MailStallKind, peer string) *v1.MailStall {
	return &v1.MailStall{Kind: kind, Domain: s.domain(), Error: s[0].text, Peer: peer}
}
