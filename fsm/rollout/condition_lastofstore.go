package rollout

import (
	"slices"

	"roster/fsm/internal/onlynode"
	"roster/fsm/record"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// serviceStore names the nodes that can take each other's clients.
type serviceStore struct{ service, store string }

func storeOf(t *task) serviceStore {
	return serviceStore{t.service, record.Store(t.host.Node, t.service)}
}

// storeCount counts the ready nodes of a store, those of them that DNS leaves out, the sick ones that
// may work, those of them that pass their probe, and those that the target wants there.
type storeCount struct{ ready, outOfDNS, sick, greeting, wanted int }

// asGoodAs counts the nodes that are at least as likely to work as the one that a change drains.
func (c storeCount) asGoodAs(drain change) int {
	switch {
	case drainsReady(drain):
		return c.ready
	case record.CheckFailed(drain.task.report):
		return c.ready + c.greeting
	}
	return c.ready + c.sick
}

// add counts a task as ready or sick. With by = -1, it takes that back.
func (c *storeCount) add(t *task, dns *v1.Dns, by int) {
	switch {
	case t.phase == ready && t.host.heard:
		if c.ready += by; record.OutOfDNS(dns, t.host.Node, t.service) {
			c.outOfDNS += by
		}
	case isSick(t):
		if c.sick += by; record.CheckFailed(t.report) {
			c.greeting += by
		}
	}
}

// lastOfStore refuses to drain the last node of a store that may work while the target wants another
// node there, or for an operator's drain that accepts no outage. It also keeps the last node that DNS
// publishes. Floors and noReplacement count the nodes of all stores, so they may allow that.
func lastOfStore(w *wave) rule[change] {
	if w.Restraints.AllowBelowFloor {
		return rule[change]{}
	}
	counts, dns := once(w.countStores), w.Topology.GetDns()
	return rule[change]{
		check: func(c change) *refusal {
			if !drainsReady(c) && !drainsSick(c) {
				return nil
			}
			key, n := storeOf(c.task), c.task.host.Node
			switch reach := within(counts(key.service), key.store); {
			case key.store == record.Local:
			case reach.asGoodAs(c) <= 1:
				return w.keepLast(c, counts(key.service)[key.store])
			case key.store == "" && w.floors[key.service].GetFloor() == 0, n.GetSettings().GetDrain().GetAllowStop():
			case drainsReady(c) && reach.ready-reach.outOfDNS == 1 && !record.OutOfDNS(dns, n, key.service):
				return &refusal{why: reasons.New(reasons.LastNodeInDNS, "service", key.service, "node", n.GetId())}
			}
			return nil
		},
		observe: func(c change, o outcome) {
			if o != added || !drainsReady(c) && !drainsSick(c) {
				return
			}
			key := storeOf(c.task)
			count := counts(key.service)[key.store]
			count.add(c.task, dns, -1)
			counts(key.service)[key.store] = count
		},
	}
}

// keepLast returns why the last node of a store must not drain, or nil.
func (w *wave) keepLast(c change, count storeCount) *refusal {
	key, node := storeOf(c.task), c.task.host.GetId()
	floor, drain := w.floors[key.service], c.task.host.GetSettings().GetDrain()
	switch {
	case key.store != "" && floor.GetFloor() > 0 && (count.wanted > 0 || w.standsInAlone(c.task)):
		return &refusal{why: reasons.New(reasons.FloorBlocksMove, "action", enum.Word(c.kind), "service", key.service, "node", node,
			"ready", "1", "floor", "1", "part", "store="+key.store)}
	case drain == nil || drain.AllowStop == nil || drain.GetAllowStop(), floor == nil, key.store == "" && floor.GetTarget() == 0:
		return nil
	case onlynode.MayLeave(record.MailboxesOf(c.task.host.Node, key.service), floor, w.Nodes, onlynode.Drained):
		return nil
	}
	return &refusal{why: reasons.New(reasons.LastNodeOfStore, "service", key.service, "node", node, "store", key.store)}
}

// standsInAlone reports whether a task stands in for a pool that still has its service, and gets no
// node for it while other nodes of its store are drained.
func (w *wave) standsInAlone(t *task) bool {
	pool := slice.Find(w.Topology.GetPools(), (*v1.Pool).GetName, t.assignment.GetPool())
	if !t.assignment.GetStandIn() || t.host.operatorDrains || !slices.Contains(pool.GetServices(), t.service) {
		return false
	}
	return slices.ContainsFunc(w.hosts, func(h *host) bool { return h.operatorDrains && record.Store(h.Node, t.service) == storeOf(t).store }) &&
		!slices.ContainsFunc(w.tasks, func(o *task) bool { return o.service == t.service && o.wantedHere() && o.pool == pool.GetName() })
}

func drainsReady(c change) bool { return c.kind == v1.Action_ACTION_DRAIN && len(c.lost) > 0 }

// drainsSick reports whether a change drains a sick service that may work.
func drainsSick(c change) bool { return c.kind == v1.Action_ACTION_DRAIN && isSick(c.task) }

func isSick(t *task) bool { return record.Fails(t.report) && record.MayWork(t.host.Node, t.service) }

// within adds up the nodes that may have the mailboxes of a store. A node without `storage` may have
// those of any store.
func within(counts map[string]storeCount, store string) (sum storeCount) {
	for other, count := range counts {
		if other == store || other == "" || store == "" {
			sum.ready, sum.outOfDNS, sum.sick = sum.ready+count.ready, sum.outOfDNS+count.outOfDNS, sum.sick+count.sick
			sum.greeting += count.greeting
		}
	}
	return sum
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
		count.add(t, f.Topology.GetDns(), 1)
		if t.wantedHere() && store != record.Local {
			count.wanted++
		}
		counts[store] = count
	}
	return counts
}
