package users

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"

	"roster/agent/health/report"
	"roster/agent/mailserver"
	"roster/agent/watch"
	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/users/usergroup"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// Kind watches a daemon that can keep each user of a shared store on one node.
var Kind = watch.Kind{Open: open, Inspect: inspect}

// Provider is a mail server that can keep each user on one node.
type Provider interface {
	// Users adds what the server knows to the agent's part of the config. The result has no Server if
	// this daemon keeps no users.
	Users(Config) Config
}

var _ interface {
	watch.Runner
	watch.Welcomer
	watch.Listener
	watch.Noticer
	watch.Leaver
} = (*Keeper)(nil)

const defaultPeerPort = 7430

func open(d watch.Daemon) watch.Watcher {
	own, can := mailserver.As[Provider](d.Server)
	if !can {
		return nil
	}
	c := placeOf(d)
	c.Set, c.Acts = d.Host.Held.Newest, d.Host.Held.MayEndUsers
	c.Unprobed, c.CheckFails = d.Health.HasUnprobedUsers, d.Health.FailsWhileUsersLeave
	c.Report = func(r *v1.UserReport, closed error, needed bool) { putReport(d, r, closed, needed) }
	c.Ticks, c.Logger = d.Host.Ticks, d.Log()
	c.Fence, c.TestFence = fenceCommand(c, d.Spec, d.Host.Fence), fenceCommand(c, d.Spec, d.Host.FenceTest)
	c = own.Users(c)
	if c.Server == nil {
		return nil
	}
	if len(d.Host.Fence) == 0 {
		c.Fence = nil
	}
	if c.Ports > 0 {
		c.Sources = sourcesFor
	}
	if d.Host.ProtectPeerPorts {
		c.Admit = admitPeers(c, OpenPeerPorts(d.Host.Dir))
	}
	return New(c)
}

// placeOf returns the part of a keeper's config that says where it is.
func placeOf(d watch.Daemon) Config {
	dir, _ := filepath.Abs(d.Host.Dir) // it fails only without a working folder
	firstHost := cmp.Or(d.Spec.Endpoints(nil)...).GetHost()
	return Config{
		Node: d.Host.Node, Store: d.Config.GetStorage(), DataDir: dir, BootID: d.Host.BootID, FenceTimeout: d.Host.FenceTimeout,
		RunDir: usergroup.RunDir(dir), Calls: callsOf(d.Host.Callers()),
		Address: cmp.Or(d.Config.GetPeerAddress(), hostport.Join(firstHost, defaultPeerPort)),
	}
}

// callsOf returns a function that reads what some MTAs call. One goroutine may use it.
func callsOf(callers []mailserver.Caller) func(context.Context) []usergroup.Calls {
	last := make([]usergroup.Calls, len(callers))
	return func(ctx context.Context) []usergroup.Calls {
		for i, caller := range callers {
			if calls, err := caller.Calls(ctx); err == nil { // a running MTA outlives a broken file
				last[i] = calls
			}
		}
		return slices.Clone(last)
	}
}

// admitPeers returns the value of Config.Admit. It also acts on a node that only observes, since the ports
// come from Roster's own part of the config.
func admitPeers(c Config, table *PeerPorts) func(context.Context, Peers, bool) error {
	return func(ctx context.Context, peers Peers, inUse bool) error {
		switch {
		case table.Saved(): // old rules would refuse a new node
		case !inUse:
			return nil
		case peers.Unknown != nil: // the first rules must not cut off a node that passes sessions on already
			return peers.Unknown
		}
		return table.Admit(ctx, c.Address, c.Ports, peers.Addresses)
	}
}

// putReport takes a report of the keeper.
func putReport(d watch.Daemon, r *v1.UserReport, closed error, needed bool) {
	var block report.Block
	if errors.Is(closed, ErrNotYet) {
		block = report.Block{Daemon: d.Spec.Name, Why: diagnosis.Of(closed)}
	} else if closed != nil {
		block = report.Block{Daemon: d.Spec.Name, Why: diagnosis.Plain("Dovecot may open the users of other nodes"), Gone: true}
	}
	if d.Health.PutUsers(needed, block) {
		d.Wake()
	}
	d.Health.PutReport(func(all *v1.DaemonReport) { all.Users = r })
	d.PutDerivedSignal(health.Guard)
}
