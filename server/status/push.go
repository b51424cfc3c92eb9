package status

import (
	"maps"
	"slices"

	"roster/internal/health"
	"roster/internal/mail/background"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// pushStore has what the nodes of one store report about Stalwart's push.
type pushStore struct {
	total uint32
	// senders has the node of each process, by shard.
	senders map[uint32][]string
	// old are the nodes that need a new process. unknown are those that report no shards.
	old, unknown []string
	// listed are the nodes whose configs have the service push.
	listed []string
	// served is true if a node sends because it has the service. moves is true while one starts or drains it.
	served, moves bool
}

// pushProblems returns the push shards that have several processes or none. A shard without one is a
// fault only if Roster runs them. Where the operator does, a process may be on a host
// that Roster does not know.
func pushProblems(nodes []*v1.Node) (all []*problem) {
	stores := map[string]*pushStore{}
	for _, n := range slice.Filter(nodes, node.Live) {
		for _, d := range n.GetDaemons() {
			if use := d.GetStoreUse(); use != nil {
				if stores[use.GetStore()] == nil {
					stores[use.GetStore()] = &pushStore{senders: map[uint32][]string{}}
				}
				stores[use.GetStore()].add(n, d)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(stores)) {
		s := stores[name]
		if s.moves {
			continue
		}
		if missing := s.missing(name); missing != nil {
			p := faultIf(len(s.listed) > 0, missing)
			p.Effects = present(reasons.New(reasons.EffectTaskWaits, "services", background.Push))
			all = append(all, p)
		}
		all = append(all, notes(s.repeated(name)...)...)
	}
	return problems.Limited(all)
}

func (s *pushStore) add(n *v1.Node, d *v1.DaemonReport) {
	if claim := node.Claim(n, background.Push); claim != nil && claim.GetDaemon() == d.GetName() {
		state := node.Report(n, background.Push).GetState()
		s.listed, s.served = append(s.listed, n.GetId()), s.served || health.SendsPush(n)
		s.moves = s.moves || state == v1.ServiceState_SERVICE_STATE_STARTING || state == v1.ServiceState_SERVICE_STATE_DRAINING
	}
	p := d.GetPush()
	if p == nil && d.GetRunning() {
		s.unknown = append(s.unknown, n.GetId())
	}
	if p.GetNeedsRestart() {
		s.old = append(s.old, n.GetId())
	}
	s.total = max(s.total, p.GetTotal())
	for _, shard := range p.GetShards() {
		s.senders[shard] = append(s.senders[shard], n.GetId())
	}
}

// missing returns the first shards without a process, or nil.
func (s *pushStore) missing(store string) *v1.Reason {
	if s.served && s.total <= background.PushShards {
		return nil // the report of its daemon may be older than that of the service
	}
	var shards []string
	for shard := uint32(1); shard <= s.total && len(shards) < problems.MostSimilar; shard++ {
		if len(s.senders[shard]) == 0 {
			shards = append(shards, reasons.Number(shard))
		}
	}
	if len(shards) == 0 {
		return nil
	}
	return reasons.New(reasons.PushMissing, "store", store, "shards", reasons.List(shards), "total", reasons.Number(s.total), "unknown", reasons.List(s.unknown))
}

func (s *pushStore) repeated(store string) (all []*v1.Reason) {
	for _, shard := range slices.Sorted(maps.Keys(s.senders)) {
		if processes := s.senders[shard]; len(processes) > 1 {
			nodes := slices.Compact(slices.Clone(processes))
			old := slice.Filter(s.old, func(node string) bool { return slices.Contains(nodes, node) })
			others := slice.Filter(nodes, func(node string) bool { return !slices.Contains(s.listed, node) })
			all = append(all, reasons.New(reasons.PushRepeated, "store", store, "shard", reasons.Number(shard),
				"processes", reasons.Number(len(processes)), "nodes", reasons.List(nodes), "old", reasons.List(old),
				"unlisted", reasons.List(others), "placed", reasons.Flag(s.served)))
		}
	}
	return all
}
