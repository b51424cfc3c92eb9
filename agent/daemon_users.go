package agent

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"roster/agent/daemon"
	"roster/agent/internal/config"
	"roster/agent/internal/health/report"
	"roster/agent/internal/mailserver"
	"roster/agent/internal/watch/users"
	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/hostport"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// This file connects a daemon on a shared store to the packages that keep each user on one node.

const defaultPeerPort = 7430

// usersPlace returns the part of a keeper's config that says where it is.
func (a *Agent) usersPlace(d *filev1.DaemonConfig, spec daemon.Spec) users.Config {
	dir, _ := filepath.Abs(a.cfg.Dir) // it fails only without a working folder
	return users.Config{
		Node: a.cfg.Node, Store: d.GetStorage(), DataDir: dir, BootID: a.cfg.bootID(), FenceTimeout: a.cfg.peers.FenceTimeout,
		RunDir: usergroup.RunDir(dir), Calls: a.callsOfHost(), Ticks: a.ticks,
		Address: cmp.Or(d.GetPeerAddress(), hostport.Join(cmp.Or(spec.Endpoints(nil)...).GetHost(), defaultPeerPort)),
	}
}

// beginUsers prepares the keeper of the daemon's users, if it needs one.
func (w *daemonWatch) beginUsers(d *filev1.DaemonConfig, server mailserver.Server) {
	own, can := mailserver.As[mailserver.UserKeeper](server)
	if !can {
		return
	}
	a := w.a
	c := a.usersPlace(d, w.spec)
	c.Set, c.Acts = a.held.Newest, a.held.MayEndUsers
	c.Unprobed, c.CheckFails = w.health.HasUnprobedUsers, w.health.FailsWhileUsersLeave
	c.Report, c.Logger = w.putUsers, a.log.With("daemon", w.spec.Name)
	c.Fence, c.TestFence = fenceCommand(c, w.spec, a.cfg.Fence), fenceCommand(c, w.spec, a.cfg.peers.FenceTest)
	c = own.Users(c)
	if c.Server == nil {
		return
	}
	if len(a.cfg.Fence) == 0 {
		c.Fence = nil
	}
	c.Admit = a.admitPeers(c)
	w.users = users.New(c)
}

func (a *Agent) welcomeUsers(welcome *v1.Welcome) {
	for _, w := range a.workers {
		if w.watch.users != nil {
			w.watch.users.Welcome(welcome)
		}
	}
}

// userNotices returns the warnings of the keeper of a service's users.
func (a *Agent) userNotices(service string) []*v1.Notice {
	for _, w := range a.workers {
		if w.watch.users != nil && slice.Find(w.watch.spec.Services, (*v1.ServiceClaim).GetName, service) != nil {
			return w.watch.users.Notices()
		}
	}
	return nil
}

func (w *daemonWatch) runUsers(ctx context.Context) {
	if w.users != nil {
		w.users.Run(ctx)
	}
}

// putUsers takes a report of the keeper.
func (w *daemonWatch) putUsers(r *v1.UserReport, closed error, needed bool) {
	var block report.Block
	if errors.Is(closed, users.ErrNotYet) {
		block = report.Block{Daemon: w.spec.Name, Why: diagnosis.Of(closed)}
	} else if closed != nil {
		block = report.Block{Daemon: w.spec.Name, Why: diagnosis.Plain("Dovecot may open the users of other nodes"), Gone: true}
	}
	if w.health.PutUsers(needed, block) {
		wake(w.a.daemons[w.spec.Name].changed)
	}
	w.health.PutReport(func(d *v1.DaemonReport) { d.Users = r })
	w.putDerivedSignal(health.Guard)
}

// unsafe returns the value of decide.Daemon.Unsafe.
func (d *daemonState) unsafe() string {
	if _, block := d.health.Users(); block.Gone {
		return block.Why.Cause
	}
	return ""
}

const unconfirmedHost = "its users are offline, because no member has confirmed this host since its boot; " +
	"fix: start the agent and a majority of the members, and reboot no node until `roster status` shows a leader"

// advise adds a notice that does not change the exit code of `roster agent check`.
func advise(c *filev1.DaemonCheck, code, text string) {
	c.Notices = append(c.Notices, &v1.Notice{Code: code, Text: text, Advice: true})
}

// inspectUsers adds the guard to the findings of `roster agent check`. Its lack is a fault only with `users` in force.
func (a *Agent) inspectUsers(ctx context.Context, c *filev1.DaemonCheck, spec daemon.Spec, server mailserver.Server) {
	by := v1.Grouping_GROUPING_OFF
	if own, can := mailserver.As[mailserver.UserInspector](server); can && config.KeepsUsers(a.cfg.settings(), c.GetConfig()) {
		by = users.Grouping(a.cfg.Dir)
		place := a.usersPlace(c.GetConfig(), spec)
		own.InspectUsers(ctx, place, c)
		if usergroup.On(by) || c.GetUserGuard().GetProven() {
			a.inspectPeerPorts(ctx, c, place)
		}
		stored := users.ReadStored(place)
		a.inspectFence(ctx, c, place, spec, stored.Others)
		if stored.Unconfirmed {
			c.Faults = append(c.Faults, unconfirmedHost)
		}
	}
	if fault := usergroup.Fault(c.GetUserGuard(), by).String(); fault != "" {
		c.Faults = append(c.Faults, fault)
	}
	if why := MixesUsers(c.GetConfig()); why != nil && !usergroup.On(by) {
		advise(c, why.GetCode(), "Warning: "+reasons.Text(why))
	}
}
