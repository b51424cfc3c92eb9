package agent

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/internal/config"
	"roster/agent/internal/dovecot/groups"
	"roster/agent/internal/report"
	"roster/agent/internal/users"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/internal/usergroup"
	"roster/proto/hostport"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// This file connects a Dovecot on a shared store to the packages that keep each user on one node.

const defaultPeerPort = 7430

func (a *Agent) dovecotConfig(d *filev1.DaemonConfig, spec daemon.Spec) groups.Config {
	dir, _ := filepath.Abs(a.cfg.Dir) // it fails only without a working folder
	return groups.Config{
		Daemon: d, Runner: runnerOf(d, spec), Include: filepath.Join(dir, "dovecot-users.conf"),
		Dir:     filepath.Join("/run/roster-users", fmt.Sprintf("%x", sha256.Sum256([]byte(dir)))[:12]),
		Address: cmp.Or(d.GetPeerAddress(), hostport.Join(cmp.Or(spec.Endpoints(nil)...).GetHost(), defaultPeerPort)),
	}
}

// simulatedUsers is a driver that simulates a Dovecot, and the command `fence`.
type simulatedUsers interface {
	usergroup.Server
	Fence(ctx context.Context, node string) error
}

// beginUsers prepares the keeper of the daemon's users, if it needs one.
func (w *daemonWatch) beginUsers(d *filev1.DaemonConfig, driver daemon.Driver) {
	a := w.a
	simulated, isSimulated := driver.(simulatedUsers)
	if !isSimulated && !config.KeepsUsers(a.cfg.settings(), d) {
		return
	}
	own := a.dovecotConfig(d, w.spec)
	c := users.Config{
		Node: a.cfg.Node, Store: d.GetStorage(), Address: own.Address, RunDir: own.Dir, DataDir: a.cfg.Dir, BootID: a.cfg.bootID(),
		Server: groups.New(own), Fence: w.fence, Acts: a.held.MayEndUsers, Report: w.putUsers, Logger: a.log.With("daemon", w.spec.Name),
		Set: a.held.Newest, Unprobed: w.health.HasUnprobedUsers, CheckFails: w.health.FailsWhileUsersLeave,
	}
	if isSimulated {
		c.Server, c.Fence, c.RunDir = simulated, simulated.Fence, w.spec.Dir
	}
	if len(a.cfg.Fence) == 0 {
		c.Fence = nil
	}
	w.users = users.New(c)
}

func (a *Agent) welcomeUsers(welcome *v1.Welcome) {
	for _, w := range a.workers {
		if w.watch.users != nil {
			w.watch.users.Welcome(welcome)
		}
	}
}

func (w *daemonWatch) runUsers(ctx context.Context) {
	if w.users != nil {
		w.users.Run(ctx)
	}
}

func (w *daemonWatch) fence(ctx context.Context, node string) error {
	argv := slice.Map(w.a.cfg.Fence, func(word string) string { return strings.ReplaceAll(word, config.FencedNode, node) })
	_, err := command.Runner{Spec: w.spec, Within: usergroup.FenceWithin}.Output(ctx, argv) // Run would write to Dovecot's log
	return err
}

// putUsers takes a report of the keeper.
func (w *daemonWatch) putUsers(r *v1.UserReport, closed error, needed bool) {
	var block report.Block
	if errors.Is(closed, users.ErrNotYet) {
		block = report.Block{Daemon: w.spec.Name, Why: closed.Error()}
	} else if closed != nil {
		block = report.Block{Daemon: w.spec.Name, Why: "it may open the users of other nodes", Gone: true}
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
		return block.Why
	}
	return ""
}

// inspectUsers adds the guard to the findings of `roster agent check`. Its lack is a fault only with `users` in force.
func (a *Agent) inspectUsers(ctx context.Context, c *filev1.DaemonCheck, spec daemon.Spec) {
	by := v1.Grouping_GROUPING_OFF
	if config.KeepsUsers(a.cfg.settings(), c.GetConfig()) {
		cfg := a.dovecotConfig(c.GetConfig(), spec)
		cfg.ReadOnly, by = true, users.Grouping(a.cfg.Dir)
		server := groups.New(cfg)
		c.Unlisted = slices.DeleteFunc(c.GetUnlisted(), func(address string) bool { return groups.IsPeerPort(cfg.Address, address) })
		if c.UserGuard = server.Guard(ctx, nil); c.GetUserGuard().GetFault() != "" {
			c.UserLines = server.Lines(ctx)
		}
	}
	if fault := usergroup.Fault(c.GetUserGuard(), by); fault != "" {
		c.Faults = append(c.Faults, fault)
	}
	if why := MixesUsers(c.GetConfig()); why != nil && !usergroup.On(by) {
		c.Notices = append(c.Notices, &v1.Notice{Code: why.GetCode(), Text: "Warning: " + reasons.Text(why), Advice: true})
	}
}
