package draft

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/mail/background"
	"roster/internal/mail/service"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// Options adds to what runs. The zero value adds nothing.
type Options struct {
	// Tasks gives the background work of each shared store its own pools.
	Tasks bool
	// DrainIdle is the drain_idle of the services with idle sessions. 0: none.
	DrainIdle time.Duration
	// RebalanceSessions gives that key to the services that can have it, with the drain_idle that it needs.
	RebalanceSessions bool
	// Domains are those of the senders, for smtp-outbound.
	Domains []string
}

// usualIdle is the drain_idle that RebalanceSessions adds. imap has it by default.
const usualIdle = 30 * time.Second

// sharesTask reports whether a service of a node belongs in a shared pool. A node with its own store must
// do all work for it.
func (o Options) sharesTask(n *v1.Node, name string) bool {
	claim := node.Claim(n, name)
	return o.Tasks && background.Is(claim) && claim.GetStorage() != node.Local
}

// withoutTasks removes the services of a node that belong in shared pools.
func (o Options) withoutTasks(n *v1.Node, services []string) []string {
	return slices.DeleteFunc(services, func(name string) bool { return o.sharesTask(n, name) })
}

// addTaskPools adds a pool for each task and each store whose nodes list it.
func (o Options) addTaskPools(pools []*v1.Pool, nodes []*v1.Node) []*v1.Pool {
	for _, task := range background.All() {
		byStore, listing := map[string][]string{}, 0
		for _, n := range nodes {
			claim := node.Claim(n, task)
			if claim != nil {
				listing++
			}
			if o.sharesTask(n, task) && len(serves(n)) > 0 {
				byStore[claim.GetStorage()] = append(byStore[claim.GetStorage()], n.GetId())
			}
		}
		for _, store := range slices.Sorted(maps.Keys(byStore)) {
			ids := byStore[store]
			pool := background.Pool(task, len(ids))
			pool.Name = naming.Unused(pool.GetName(), slice.Map(pools, (*v1.Pool).GetName))
			if len(ids) < listing { // otherwise a new node needs no entry here
				pool.Nodes = CompressIDs(ids)
			}
			pools = append(pools, pool)
		}
	}
	return pools
}

// entry returns what a service needs under `services:`, or nil.
func (o Options) entry(name string, nodes []*v1.Node) *v1.Service {
	traits := service.Of(name)
	idles := traits.Long && !traits.Confirms
	keepsUsers := slices.ContainsFunc(nodes, func(n *v1.Node) bool {
		return node.HasUsers(n, name) && usergroup.On(health.GroupingFor(n)) || node.Claim(n, name).GetUserProxy()
	})
	switch {
	case name == "smtp-outbound" && len(o.Domains) > 0:
		return &v1.Service{Name: name, Domains: o.Domains}
	case o.RebalanceSessions && idles && !traits.Web && !keepsUsers: // web services usually share their port
		return &v1.Service{Name: name, DrainIdle: durationpb.New(cmp.Or(o.DrainIdle, usualIdle)), RebalanceSessions: true}
	case o.DrainIdle > 0 && idles:
		return &v1.Service{Name: name, DrainIdle: durationpb.New(o.DrainIdle)}
	case !slices.Contains(topology.KnownServices(), name):
		return &v1.Service{Name: name}
	}
	return nil
}
