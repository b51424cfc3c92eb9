package control

import (
	"context"
	"errors"
	"slices"
	"time"

	"roster/agent/daemon/process"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/proto/pause"
)

const (
	// lockLasts is how long a node may hold firstStartRole before others assume that its agent has died.
	lockLasts = 3 * time.Minute
	// prepareWithin limits the preparation of a start, with all its helpers.
	prepareWithin = 10 * time.Minute
	// firstStartRole is the role of the first normal start in a new database. It is also a
	// lock, because Stalwart refuses a second role with this name.
	firstStartRole = "roster-first-start"
	// noWebPages is for a process beside the serving one. All processes unpack Stalwart's web pages
	// into one temporary folder, and empty it when they start and end.
	noWebPages = "TMPDIR=/nonexistent/roster"
)

// errAgain means that the preparation must continue with a new helper.
var errAgain = errors.New("Stalwart's database is not ready for a start")

// Arguments prepares the database for a new process. It uses Stalwart's recovery mode with a
// password of its own, so a start never depends on a running process or on Roster's login.
func (ctl *Control) Arguments(ctx context.Context, i process.Instance) (argv, env []string, err error) {
	host, err := ctl.hostname()
	if err != nil {
		return nil, nil, err
	}
	if i.Name == "b" {
		host = secondHostname(host)
	}
	err = ctl.prepare(ctx, host, func(ctx context.Context, a api, series local.Series) error {
		leaves, err := ctl.mayLeaveIndexing(ctx, a, series)
		if err != nil {
			return err
		}
		role, err := ctl.prepareRole(ctx, a, start{i, host, series, leaves})
		if err != nil {
			return err
		}
		isNew, err := ctl.firstStart(ctx, a, host, i)
		if err != nil {
			return err
		}
		if env, err = ctl.ensureLogin(ctx, a, isNew); err != nil {
			return err
		}
		env = append(env, hostVariable+"="+host, roleVariable+"="+role)
		if leaves {
			env = append(env, leftVariable+"=1")
		}
		shard, err := ctl.leavePush(ctx, a)
		if err != nil {
			return err
		}
		header, err := ctl.prepareCallers(ctx, a)
		env = slices.Concat(env, shard, header)
		return err
	})
	return []string{"--config", ctl.Config.GetConfig()}, env, err
}

// start describes a serving process that is about to start.
type start struct {
	process.Instance
	host           string
	series         local.Series
	leavesIndexing bool
}

// prepare calls do with a helper in recovery mode, and with its series. It repeats that while do returns errAgain.
func (ctl *Control) prepare(ctx context.Context, host string, do func(context.Context, api, local.Series) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, prepareWithin)
	defer cancel()
	version := ctl.Version(ctx, local.Process{})
	if local.SeriesOf(version).IsRetired() {
		return ErrRetired
	}
	for err = errAgain; errors.Is(err, errAgain) && ctx.Err() == nil; {
		err = ctl.inRecovery(ctx, host, func(a api) error {
			series, err := a.seriesOf(ctx, version)
			if err != nil {
				return err
			}
			return do(ctx, a, series)
		})
	}
	return ctl.Undrivable(err)
}

// firstStart lets only one process write Stalwart's defaults. A process that starts while
// another one writes them refuses all users. Recovery mode writes no defaults, so the node
// that gets the lock runs a helper in normal mode. firstStart returns errAgain if this node or
// another one did that. isNew is true if the store is local and has no defaults yet.
func (ctl *Control) firstStart(ctx context.Context, a api, host string, i process.Instance) (isNew bool, err error) {
	holder, since := "", time.Now()
	for {
		// The lock is older than the roles, so it must be read after them.
		roles, err := a.List(ctx, registry.UserRole)
		if err != nil || !ctl.Facts.SharedStore {
			return len(roles) == 0, err
		}
		lock, err := a.Role(ctx, firstStartRole)
		switch id := lock.Text("id"); {
		case err != nil || lock == nil && len(roles) > 0 && holder == "":
			return false, err
		case lock == nil && len(roles) > 0:
			return false, errAgain // this helper does not know the new roles
		case lock == nil:
			// If two nodes write the lock in the same moment, one gets an error of the store.
			if err := ctl.writeDefaults(context.WithoutCancel(ctx), a, host, i); !errors.Is(err, registry.ErrTaken) && !errors.Is(err, admin.ErrStore) {
				return false, err
			}
			holder = "unknown"
		case lock.Text("description") == host || id == holder && time.Since(since) > lockLasts:
			if err := a.Destroy(ctx, registry.ClusterRole, id); err != nil { // its agent has died
				return false, err
			}
			holder = id
		case id != holder:
			holder, since = id, time.Now()
		}
		if !pause.For(ctx, 100*time.Millisecond) {
			return false, context.Cause(ctx)
		}
	}
}

// writeDefaults takes the lock, and starts a helper that has no tasks and listens only for
// management. It returns errAgain after success, and registry.ErrTaken if another node has the lock.
func (ctl *Control) writeDefaults(ctx context.Context, a api, host string, i process.Instance) error {
	all, err := a.listeners(ctx)
	if err != nil {
		return err
	}
	ids := make(object)
	for _, l := range all {
		if l.Name == managementListener+i.Name {
			ids[l.ID] = true
		}
	}
	lock, err := a.Create(ctx, registry.ClusterRole, object{"name": firstStartRole, "description": host,
		"tasks": object{"@type": "DisableAll"}, "listeners": object{"@type": "EnableSome", "listenerIds": ids}})
	if err != nil {
		return err
	}
	// The helper in recovery mode still runs, so this one needs another name for its node id.
	err = ctl.withHelper(ctx, ctl.Port(i.Name), []string{hostVariable + "=first-start." + host, roleVariable + "=" + firstStartRole}, func(a api) error {
		_, err := ctl.ensureLogin(ctx, a, true)
		return err
	})
	if err := errors.Join(err, a.Destroy(ctx, registry.ClusterRole, lock)); err != nil {
		return err
	}
	return errAgain
}
