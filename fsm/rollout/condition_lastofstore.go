package rollout

import (
	"roster/fsm/record"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// serviceStore names the nodes that can take each other's clients.
type serviceStore struct{ service, store string }

func storeOf(t *task) serviceStore {
	return serviceStore{t.service, record.Store(t.host.Node, t.service)}
}

// storeCount counts the ready nodes of a store, the sick ones that may work, and those that the
// target wants there.
type storeCount struct{ ready, sick, wanted int }

// lastOfStore refuses to drain the last ready node of a store while the target wants another node
// there, or for an operator's drain that accepts no outage. Such a drain also leaves the last sick
// node. Floors and noReplacement count the nodes of all stores, so they may allow that.
func lastOfStore(w *wave) rule[change] {
	if w.Restraints.AllowBelowFloor {
		return rule[change]{}
	}
	counts := once(w.countStores)
	return rule[change]{
		check: func(c change) *refusal {
			if key := storeOf(c.task); (drainsReady(c) || drainsSick(c)) && isLast(counts(key.service), key.store, drainsSick(c)) {
				return w.keepLast(c, counts(key.service)[key.store])
			}
			return nil
		},
		observe: func(c change, o outcome) {
			if o != added || !drainsReady(c) && !drainsSick(c) {
				return
			}
			key := storeOf(c.task)
			count := counts(key.service)[key.store]
			if drainsSick(c) {
				count.sick--
			} else {
				count.ready--
			}
			counts(key.service)[key.store] = count
		},
	}
}

// keepLast returns why the last node of a store must not drain, or nil.
func (w *wave) keepLast(c change, count storeCount) *refusal {
	key, node := storeOf(c.task), c.task.host.GetId()
	floor, drain := w.floors[key.service], c.task.host.GetSettings().GetDrain()
	switch {
	case !drainsSick(c) && key.store != "" && floor.GetFloor() > 0 && count.wanted > 0:
		return &refusal{why: reasons.New(reasons.FloorBlocksMove, "action", enum.Word(c.kind), "service", key.service, "node", node,
			"ready", "1", "floor", "1", "part", "store="+key.store)}
	case drain == nil || drain.AllowStop == nil || drain.GetAllowStop(), floor == nil, key.store == "" && floor.GetTarget() == 0:
		return nil
	}
	return &refusal{why: reasons.New(reasons.LastNodeOfStore, "service", key.service, "node", node, "store", key.store)}
}

func drainsReady(c change) bool { return c.kind == v1.Action_ACTION_DRAIN && len(c.lost) > 0 }

// drainsSick reports whether a change drains a sick service that may work.
func drainsSick(c change) bool { return c.kind == v1.Action_ACTION_DRAIN && isSick(c.task) }

func isSick(t *task) bool { return record.Fails(t.report) && record.MayWork(t.host.Node, t.service) }

// isLast reports whether a shared store has only one node that is ready, or with orSick, that may
// work. A node without `storage` may have the mailboxes of any store.
func isLast(counts map[string]storeCount, store string, orSick bool) bool {
	nodes := 0
	for other, count := range counts {
		if other == store || other == "" || store == "" {
			if nodes += count.ready; orSick {
				nodes += count.sick
			}
		}
	}
	return nodes <= 1 && store != record.Local
}

// countStores returns the counts of one service, by store.
func (f *facts) countStores(service string) map[string]storeCount {
	counts := map[string]storeCount{}
	for _, t := range f.tasks {
		if t.service != service {
			continue
		}
		store := storeOf(t).store
		count := counts[store]
		if t.phase == ready && t.host.heard {
			count.ready++
		} else if isSick(t) {
			count.sick++
		}
		if t.wantedHere() && store != record.Local {
			count.wanted++
		}
		counts[store] = count
	}
	return counts
}
