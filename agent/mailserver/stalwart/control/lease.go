package control

import (
	"context"
	"slices"
	"time"

	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
)

// Stalwart leases node ids in its database, by host name. A process with a new name takes a stale lease.
// Its old owner may still run, if it could not reach the database for that long.
const (
	staleAfter = time.Hour
	renewEvery = 30 * time.Minute
)

type lease struct {
	Host    string
	Renewed time.Time
}

func (a api) leases(ctx context.Context) (all []lease, err error) {
	nodes, err := a.List(ctx, registry.ClusterNode)
	for _, node := range nodes {
		renewed, err := time.Parse(time.RFC3339, node.Text("lastRenewal"))
		if err != nil {
			return nil, err
		}
		all = append(all, lease{node.Text("hostname"), renewed})
	}
	return all, err
}

// leaseWatch follows the lease of one running process.
type leaseWatch struct {
	last lease
	// shared is when another process last wrote the lease.
	shared time.Time
}

// see returns an error if another process may have the node id of the process.
func (w *leaseWatch) see(all []lease, host string, began, now time.Time) error {
	const slack = 5 * time.Second // the start time and the leases have whole seconds
	at := slices.IndexFunc(all, func(l lease) bool { return l.Host == host && l.Renewed.After(began.Add(-slack)) })
	var own lease
	if at >= 0 {
		own = all[at]
	}
	if gap := own.Renewed.Sub(w.last.Renewed); w.last.Host != "" && (at < 0 || gap > 0 && gap < renewEvery-time.Minute) {
		w.shared = now
	}
	w.last = own
	const fix = "give each host its own name, and restart this Stalwart, for example with `roster node drain` and `roster node undrain`"
	switch {
	case !w.shared.IsZero() && now.Sub(w.shared) < staleAfter:
		return diagnosis.Errorf("another process of Stalwart uses the node id of %s, so both lose cluster messages; fix: %s", host, fix)
	case at < 0:
		return diagnosis.Errorf("the node id of Stalwart on %s is leased to another host name, so two processes may have it; fix: %s", host, fix)
	}
	return nil
}
