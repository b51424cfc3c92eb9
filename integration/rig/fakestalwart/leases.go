package fakestalwart

import (
	"fmt"
	"slices"
	"time"
)

// A lease of a node id is renewed after renewEvery, and may be taken after twice that time.
const renewEvery = 30 * time.Minute

type lease struct {
	Host    string
	Renewed time.Time
}

// takeLease takes the node id whose lease has this process's name, or else the first stale one.
func (p *Process) takeLease() error {
	return edit(p.Store, "leases", func(all *[]lease) {
		if p.id = slices.IndexFunc(*all, func(l lease) bool { return l.Host == p.node }); p.id < 0 {
			p.id = slices.IndexFunc(*all, func(l lease) bool { return time.Since(l.Renewed) > 2*renewEvery })
		}
		if p.id < 0 {
			p.id, *all = len(*all), append(*all, lease{})
		}
		(*all)[p.id] = lease{p.node, time.Now()}
	})
}

func (p *Process) renewLease() {
	for {
		select {
		case <-time.After(renewEvery):
			_ = edit(p.Store, "leases", func(all *[]lease) { (*all)[p.id] = lease{p.node, time.Now()} }) // the next renewal tries again
		case <-p.alive.Done():
			return
		}
	}
}

// AgeLeases makes all leases of node ids older.
func (s *Store) AgeLeases(by time.Duration) error {
	return edit(s, "leases", func(all *[]lease) {
		for i := range *all {
			(*all)[i].Renewed = (*all)[i].Renewed.Add(-by)
		}
	})
}

func (s *Store) leases() (list []object, err error) {
	all, err := load[[]lease](s, "leases")
	for id, l := range all {
		status := "active"
		if time.Since(l.Renewed) > 2*renewEvery {
			status = "stale"
		}
		list = append(list, object{"id": fmt.Sprint(id), "nodeId": id, "hostname": l.Host, "status": status, "lastRenewal": l.Renewed.UTC().Format(time.RFC3339)})
	}
	return list, err
}
