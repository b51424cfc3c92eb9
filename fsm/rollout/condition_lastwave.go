package rollout

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// lastWave refuses changes until the last wave is finished. Cancelled drains, repairs,
// stand-ins, and starts below a floor or in a pool with `scale` do not wait.
func lastWave(w *wave) rule[change] {
	var last *unfinished
	return rule[change]{check: func(c change) *refusal {
		t := c.task
		if c.kind == v1.Action_ACTION_UNDRAIN || c.kind == v1.Action_ACTION_START && (c.cause == v1.Cause_CAUSE_REPAIR || t.standIn || t.belowFloor || w.scales(t.pool)) {
			return nil
		}
		if last == nil { // build tries undrains first, so the wave has all of them now
			last = new(findUnfinished(w))
		}
		if last.delays(t) {
			return waitsForLastWave
		}
		return nil
	}}
}

// waitsForLastWave is the refusal of lastWave.
var waitsForLastWave = &refusal{}

// unfinished is what the last wave has not finished yet.
type unfinished struct {
	// everything is true if all changes must wait.
	everything bool
	// Otherwise, a change waits only if its service is in the same group (see ties) as a
	// long drain. busy has the root of each such group.
	ties ties
	busy map[tie]bool
}

// delays reports whether a change of the service waits.
func (u unfinished) delays(t *task) bool {
	return u.everything || u.ties != nil && u.busy[u.ties.root(tie{service: t.service})]
}

// findUnfinished returns what the last wave has not finished yet. A drain delays all
// changes for StartDeadline. After that, it delays only the services that are tied to
// it.
//
// A drain delays nothing if this wave cancels it. Drains from an older topology and from
// `roster node drain` delay nothing either, because they may take a long time.
func findUnfinished(w *wave) unfinished {
	var long []*task
	for _, t := range w.tasks {
		switch {
		case t.phase == starting:
			return unfinished{everything: true}
		case t.phase != draining || w.hasMove(t) || t.assignment.GetRevision() != w.Revision || t.host.operatorDrains:
		case w.Now.Before(t.assignment.GetChangeTime().AsTime().Add(StartDeadline)):
			return unfinished{everything: true}
		default:
			long = append(long, t)
		}
	}
	if len(long) == 0 {
		return unfinished{}
	}
	u := unfinished{ties: newTies(w.tasks), busy: map[tie]bool{}}
	for _, t := range long {
		u.busy[u.ties.root(tie{service: t.service})] = true
	}
	return u
}

// ties is a union-find structure that groups services and pools that can affect each
// other. A pool is tied to each service that it has in the target or in a record.
// Services of one daemon are tied if the daemon restarts when one of them changes.
// Different groups share no floor, no max_moving and no process.
type ties map[tie]tie // the value is the parent

// tie is a service or a pool.
type tie struct{ service, pool string }

func newTies(tasks []*task) ties {
	all := ties{}
	for _, t := range tasks {
		own := tie{service: t.service}
		if t.wantedHere() {
			all.join(own, tie{pool: t.pool})
		}
		if pool := t.assignment.GetPool(); pool != "" {
			all.join(own, tie{pool: pool})
		}
		for sibling := range t.sameDaemon() {
			all.join(own, tie{service: sibling.service})
			break // the others are tied to this one, too
		}
	}
	return all
}

func (t ties) root(of tie) tie {
	for {
		up, known := t[of]
		if !known {
			return of
		}
		if further, known := t[up]; known {
			t[of] = further
		}
		of = up
	}
}

func (t ties) join(a, b tie) {
	if a, b = t.root(a), t.root(b); a != b {
		t[a] = b
	}
}

// scales reports whether a pool has `scale`. Its load waits for its starts, so these wait neither
// for the last wave nor for max_moving.
func (w *wave) scales(pool string) bool {
	return slices.ContainsFunc(w.Topology.GetPools(), func(p *v1.Pool) bool { return p.GetScale() != nil && p.GetName() == pool })
}
