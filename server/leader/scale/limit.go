package scale

import (
	"roster/fsm/floor"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// startGrace is how long the ready nodes may be overloaded while a pool that has just grown
	// starts its other nodes.
	startGrace = 3 * Every
	// firstFigures is how long a new history may wait for the figures of all nodes.
	firstFigures = 6 * Every
)

// limit says why a pool does not get the nodes that its load needs. Its zero value is no limit.
// The fields are those of PoolSize.
type limit struct {
	reason          *v1.Reason
	needed, missing uint32
}

func (p *pool) recordedLimit() limit {
	return limit{p.record.GetLimit(), p.record.GetNeeded(), p.record.GetMissing()}
}

// same ignores the load, so that a noisy one does not write the record again and again.
func (l limit) same(other limit) bool {
	return l.needed == other.needed && l.reason.GetCode() == other.reason.GetCode() && l.reason.GetArgs()["ready"] == other.reason.GetArgs()["ready"]
}

// limitOf returns the limit of pool k with its new size.
func (d *decision) limitOf(k int, size, goal uint32) limit {
	p := &d.pools[k]
	if l := d.belowLoad(k, size, goal); l.reason != nil {
		return l
	}
	if l := p.belowSize(size); l.reason != nil {
		return l
	}
	if l := p.whileSick(); l.reason != nil {
		return l
	}
	if h := p.history; h.now.Sub(h.began) < firstFigures && (!h.last.Complete || !h.before.Complete) {
		return p.recordedLimit() // a new leader does not know yet whether it has ended
	}
	return limit{}
}

// belowLoad returns the limit of a pool whose size is less than its load needs.
func (d *decision) belowLoad(k int, size, goal uint32) limit {
	p := &d.pools[k]
	old, most := p.recordedLimit(), p.GetScale().GetMax()
	needed, load := size, p.history.last
	if goal > 0 {
		needed = p.nodesFor(p.steadyLoad().Likely)
	}
	if old.needed > p.record.GetSize() { // it lasts through the dips of a noisy load
		load = higher(load, p.history.over(bucketsPerWait/2).peak)
		needed = max(needed, min(old.needed, p.nodesFor(load.Likely)))
	}
	if needed <= size {
		return limit{}
	}
	args := []string{"pool", p.GetName(), "needed", reasons.Number(needed)}
	switch refusal := d.refusals[k]; {
	case size == most:
		return limit{p.figures(reasons.PoolAtMax, load, append(args, "max", reasons.Number(most))...), needed, 0}
	case goal == 0 && old.reason.GetCode() == reasons.PoolAtMax: // its max was raised
		return limit{}
	case goal == 0:
		return old
	case refusal == nil:
		return limit{reasons.With(p.figures(reasons.PoolWaits, load, args...), reasons.New(reasons.LoadUnconfirmed)), needed, 0}
	case refusal == d.keeps:
		return limit{reasons.With(p.figures(reasons.PoolWaits, load, args...), refusal), needed, 0}
	}
	missing := min(needed, most) - size
	args = append(args, "missing", reasons.Number(missing), "services", reasons.List(p.GetServices()), "part", floor.PartName(p.GetWhere()))
	return limit{reasons.With(p.figures(reasons.PoolLacksNodes, load, args...), d.refusals[k]), needed, missing}
}

// belowSize returns the limit of a pool that has fewer ready nodes than its size, and overloads them.
// The cause may be a drain, a failure, or moves that wait. The limit lasts until they are at their target.
func (p *pool) belowSize(size uint32) limit {
	h, target := p.history, p.GetScale().GetTarget()
	wait := Every // one odd demand changes nothing
	if p.automatic && (size > p.record.GetSize() || h.grown.Equal(h.now)) {
		wait = startGrace
	}
	begins := !h.overloaded.IsZero() && h.now.Sub(h.overloaded) >= wait
	lasts := p.record.GetLimit() != nil && h.last.above(target)
	if h.last.Ready >= size || !begins && !lasts {
		return limit{}
	}
	needed := min(size, max(h.last.Ready+1, p.nodesFor(h.last.Likely)))
	if p.record.GetLimit().GetCode() == reasons.PoolOverloaded {
		needed = max(needed, min(size, p.record.GetNeeded()))
	}
	return limit{p.figures(reasons.PoolOverloaded, h.last, "pool", p.GetName(), "needed", reasons.Number(needed), "ready", reasons.Number(h.last.Ready)), needed, 0}
}

// whileSick returns the limit of a pool whose nodes are all sick and overloaded. The load may be why
// their checks fail. It may also be the retries of clients that fail, so the pool does not grow for it.
func (p *pool) whileSick() limit {
	last, before, target := p.history.last.Sick, p.history.before.Sick, p.GetScale().GetTarget()
	if last == nil || !last.above(target) {
		return limit{}
	}
	begins := before != nil && before.above(Overloaded*target) && last.above(Overloaded*target)
	if !begins && p.record.GetLimit() == nil {
		return limit{}
	}
	needed := max(p.nodesFor(last.Likely), p.record.GetNeeded())
	waits := p.figures(reasons.PoolWaits, *last, "pool", p.GetName(), "needed", reasons.Number(needed))
	return limit{reasons.With(waits, reasons.New(reasons.LoadOfSickNodes)), needed, 0}
}
