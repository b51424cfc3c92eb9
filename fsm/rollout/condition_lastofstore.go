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

// storeCount counts the ready nodes of a store, and those that the target wants there.
type storeCount struct{ ready, wanted int }

// lastOfStore refuses to drain the last ready node of a store while the target wants another node
// there. Floors and noReplacement count the nodes of all stores, so they may allow that.
func lastOfStore(w *wave) rule[change] {
	if w.Restraints.AllowBelowFloor {
		return rule[change]{}
	}
	counts := once(w.countStores)
	drains := func(c change) bool { return c.kind == v1.Action_ACTION_DRAIN && len(c.lost) > 0 }
	return rule[change]{
		check: func(c change) *refusal {
			if !drains(c) || w.ledger.Floor(c.task.service) == 0 {
				return nil
			}
			key := storeOf(c.task)
			// A node without `storage` may have the mailboxes of any store.
			if all := counts(key.service); key.store == "" || all[key.store].ready+all[""].ready > 1 || all[key.store].wanted == 0 {
				return nil
			}
			return &refusal{why: reasons.New(reasons.FloorBlocksMove, "action", enum.Word(c.kind), "service", key.service, "node", c.task.host.GetId(),
				"ready", "1", "floor", "1", "part", "store="+key.store)}
		},
		observe: func(c change, o outcome) {
			if o == added && drains(c) {
				key := storeOf(c.task)
				count := counts(key.service)[key.store]
				count.ready--
				counts(key.service)[key.store] = count
			}
		},
	}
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
		if t.phase == ready {
			count.ready++
		}
		if t.wantedHere() && store != record.Local {
			count.wanted++
		}
		counts[store] = count
	}
	return counts
}
