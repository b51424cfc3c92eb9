package scale

import (
	"cmp"
	"math"
	"slices"
	"time"

	v1 "roster/proto/roster/v1"
)

// Times are counted in buckets. A bucket is a tenth of shrink_after, one minute by default.
const (
	bucketsPerWait = 10
	// longBuckets is how long a past peak can keep a pool from giving nodes to another.
	longBuckets = 6 * bucketsPerWait
	// keptBuckets is the whole history, and the longest wait before shrinking.
	keptBuckets = 24 * bucketsPerWait
)

// bucket has the extremes of the load in one part of the time.
type bucket struct {
	number            int64
	lowLikely         float64
	lowMost, highMost float64
	// peak is the demand with the highest Likely.
	peak Demand
}

func higher(a, b Demand) Demand {
	if b.Likely > a.Likely {
		return b
	}
	return a
}

// history is the recent load of one pool.
type history struct {
	rule    *v1.Pool
	width   time.Duration
	buckets []bucket // oldest first
	// now is the time of last. before is the demand of the decision before it.
	now          time.Time
	last, before Demand
	// began is the time of the first figures. complete is since when all of them were complete.
	began, complete time.Time
	size            uint32
	// overloaded is since when the ready nodes have been overloaded, or zero.
	overloaded time.Time
	// The times of the last growth, the last shrinking, and the last growth that undid a shrinking.
	grown, shrunk, reversed time.Time
}

// follow returns the history for the rule of a pool. h may be nil. Another figure needs a new
// history; another shrink_after only needs new buckets.
func (h *history) follow(rule *v1.Pool) *history {
	if h == nil || h.rule.GetScale().GetMetric() != rule.GetScale().GetMetric() || !slices.Equal(h.rule.GetServices(), rule.GetServices()) {
		h = &history{}
	}
	if width := rule.GetScale().GetShrinkAfter().AsDuration() / bucketsPerWait; width != h.width {
		h.width, h.buckets, h.began, h.complete = width, nil, h.now, h.now
	}
	h.rule = rule
	return h
}

// longestGap is the longest time between two decisions that loses no history.
const longestGap = 6 * Every

func (h *history) add(now time.Time, size uint32, target float64, d Demand) {
	if gap := now.Sub(h.now); gap < 0 || gap > longestGap {
		h.buckets, h.last, h.began, h.complete = nil, Demand{}, now, now
	}
	if !d.Complete || !h.last.Complete {
		h.complete = now
	}
	h.now, h.before, h.last = now, h.last, d
	h.noteSize(size)
	if h.overloaded = cmp.Or(h.overloaded, now); !d.above(Overloaded * target) {
		h.overloaded = time.Time{}
	}
	number := int64(now.Sub(h.began) / h.width)
	if n := len(h.buckets); n == 0 || h.buckets[n-1].number != number {
		h.buckets = append(h.buckets[max(0, n-keptBuckets):], bucket{number: number, lowLikely: math.Inf(1), lowMost: math.Inf(1)})
	}
	b := &h.buckets[len(h.buckets)-1]
	b.lowLikely, b.peak = min(b.lowLikely, d.Likely), higher(b.peak, d)
	b.lowMost, b.highMost = min(b.lowMost, d.Most), max(b.highMost, d.Most)
}

func (h *history) noteSize(size uint32) {
	switch {
	case h.size == 0:
	case size < h.size:
		h.shrunk = h.now
	case size > h.size:
		if h.shrunk.After(h.grown) && !h.passed(h.shrunk, keptBuckets) {
			h.reversed = h.now
		}
		h.grown = h.now
	}
	h.size = size
}

// settled reports whether the history has had the same size for so many buckets.
func (h *history) settled(buckets int64) bool {
	return h.passed(h.began, buckets) && h.passed(h.grown, buckets) && h.passed(h.shrunk, buckets)
}

// passed reports whether the time of so many buckets has passed since a moment.
func (h *history) passed(since time.Time, buckets int64) bool {
	return !since.After(h.now.Add(-time.Duration(buckets) * h.width))
}

// over returns the extremes of the present bucket and so many before it.
func (h *history) over(buckets int64) bucket {
	all := h.buckets[len(h.buckets)-1]
	for _, b := range slices.Backward(h.buckets) {
		if b.number < all.number-buckets {
			break
		}
		all.lowLikely, all.peak = min(all.lowLikely, b.lowLikely), higher(all.peak, b.peak)
		all.lowMost, all.highMost = min(all.lowMost, b.lowMost), max(all.highMost, b.highMost)
	}
	return all
}

// expected returns the load that the pool must be able to carry soon. That is its recent peak, plus
// as much again as the load has varied lately, but no more than the peak of a longer time. So a
// steady load gets no reserve, and a noisy one does.
func (h *history) expected() float64 {
	recent := h.over(bucketsPerWait)
	return min(2*recent.highMost-recent.lowMost, h.over(longBuckets).highMost)
}
