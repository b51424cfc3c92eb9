package node

import (
	"cmp"
	"slices"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// MayBeSameStore compares the names of two stores. An unknown store may be any store.
func MayBeSameStore(a, b string) bool { return a == b || a == "" || b == "" }

// StoreUsers knows which nodes are admitted to which store, with which series of Stalwart.
type StoreUsers []StoreSeries

// StoreSeries has the nodes that use one store with one series.
type StoreSeries struct {
	store, series string
	nodes         []string
}

// UsersOfStores returns the admitted nodes. Nodes that are down or drained count: their agents
// may start Stalwart without asking.
func UsersOfStores(nodes []*v1.Node) (all StoreUsers) {
	for _, n := range nodes {
		for _, d := range n.GetDaemons() {
			use := d.GetStoreUse()
			if !use.GetAdmitted() || n.GetRenamedTo() != "" {
				continue
			}
			i := slices.IndexFunc(all, func(u StoreSeries) bool { return u.store == use.GetStore() && u.series == use.GetSeries() })
			if i < 0 {
				i, all = len(all), append(all, StoreSeries{store: use.GetStore(), series: use.GetSeries()})
			}
			all[i].nodes = append(all[i].nodes, n.GetId())
		}
	}
	return all
}

// Conflict returns why a daemon of a node must not use its store, or nil if it may.
func (all StoreUsers) Conflict(node string, d *v1.DaemonReport) *v1.Reason {
	use := d.GetStoreUse()
	for _, u := range all {
		if use != nil && MayBeSameStore(u.store, use.GetStore()) && u.series != use.GetSeries() {
			return reasons.New(reasons.SeriesConflict, "node", node, "series", use.GetSeries(), "running", reasons.Flag(d.GetRunning()),
				"store", cmp.Or(use.GetStore(), u.store), "other", u.series, "nodes", reasons.List(u.nodes))
		}
	}
	return nil
}
