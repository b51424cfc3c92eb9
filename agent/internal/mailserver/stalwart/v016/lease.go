package v016

import (
	"cmp"
	"context"
	"slices"
	"time"

	"roster/internal/diagnosis"
)

// Stalwart 0.16 leases node ids in its database. A starting process takes the first lease
// that has its host name or is stale. It leaves the old name in the lease until its first
// renewal. If the old owner starts in that time, both processes have one id.
const (
	staleAfter = time.Hour
	renewEvery = 30 * time.Minute
	// startWithin is the time from the test of the leases until a new process has read them,
	// beyond the time that a helper has needed to start.
	startWithin = 10 * time.Second
)

type lease struct {
	ID      int       `json:"nodeId"`
	Host    string    `json:"hostname"`
	Renewed time.Time `json:"lastRenewal"`
}

// leases returns the leases in the order in which a starting process tests them.
func (a api) leases(ctx context.Context) ([]lease, error) {
	var answer struct{ List []lease }
	err := a.objects(ctx, "x:ClusterNode/get", object{"ids": nil}, &answer)
	slices.SortFunc(answer.List, func(a, b lease) int { return cmp.Compare(a.ID, b.ID) })
	return answer.List, err
}

// takesForeignLease reports whether a process that reads the leases at a time could take that of
// another host name.
func takesForeignLease(all []lease, host string, when time.Time) bool {
	at := slices.IndexFunc(all, func(l lease) bool { return l.Host == host || when.Sub(l.Renewed) > staleAfter })
	return at >= 0 && all[at].Host != host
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
