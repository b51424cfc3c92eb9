package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
	"roster/internal/thishost"
	"roster/proto/hostport"
)

// Errors of TryStart that come before any process starts.
var (
	// ErrProgramReplaced means that the next process would run another file than the current one.
	ErrProgramReplaced = errors.New("its program file was replaced after its start")
	// ErrUnknownSeries means that Roster was not made for the version.
	ErrUnknownSeries = errors.New("Roster does not know this version of Stalwart")
)

// TryStart finds out whether the driver could start a process in the place of p, which its unit has started.
// It runs a helper as each start does, and makes each kind of call that a start needs. The helper serves no
// client, and leaves nothing in the store but the lease of a node id.
//
// If no process runs, the helper also tests the conditions that observations find only through one. That may
// create Roster's login.
func (ctl *Control) TryStart(ctx context.Context, p local.Process) error {
	return ctl.trial(ctx, p, func(ctx context.Context, a api) error {
		if p.PID != 0 {
			return nil
		}
		all, err := a.listeners(ctx)
		if err == nil {
			_, err = ctl.listenersToCreate(all)
		}
		if err == nil {
			_, err = ctl.ensureLogin(ctx, a, false)
		}
		return err
	})
}

// trial runs the helper of TryStart, and calls then after its calls have worked.
func (ctl *Control) trial(ctx context.Context, p local.Process, then func(context.Context, api) error) error {
	// Another version might convert the store, which p still uses.
	if p.PID != 0 && !p.RunsFile(ctl.Config.GetProgram()) {
		return diagnosis.Errorf("Stalwart cannot be tried, because %w; fix: run `systemctl restart %s`", ErrProgramReplaced, ctl.Config.GetUnit())
	}
	version := ctl.Version(ctx, p)
	if series := local.SeriesOf(version); series != local.V1 && series != local.V016 && !series.IsRetired() {
		return diagnosis.Errorf("%w, %q; fix: upgrade Roster, or %s", ErrUnknownSeries, version, ctl.wayBack())
	}
	host, err := ctl.hostname()
	if err != nil {
		return err
	}
	if err := ctl.tryAccount(ctx, p); err != nil {
		return err
	}
	tried := ctl
	if p.PID != 0 && !ctl.Facts.SharedStore { // p has locked its files
		empty, remove, err := ctl.WithEmptyStore(p)
		if err != nil {
			return fmt.Errorf("make an empty store for a trial of Stalwart: %w", err)
		}
		defer remove()
		tried = New(empty)
	}
	// The process that replaces p takes the lease of this name anyway.
	return tried.prepare(ctx, secondHostname(host), func(ctx context.Context, a api, series local.Series) error {
		if err := a.tryCalls(ctx, series, "roster-trial-"+host); err != nil {
			return err
		}
		return then(ctx, a)
	})
}

// tryCalls reads all settings that Roster needs. It also creates a listener and a role with a name, and deletes them.
func (a api) tryCalls(ctx context.Context, series local.Series, name string) (err error) {
	if err := cmp.Or(a.verify(ctx, series), a.deleteTrial(ctx, name)); err != nil { // an earlier trial may have been killed
		return err
	}
	port, err := thishost.FreePort("127.0.0.1:0")
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, a.deleteTrial(context.WithoutCancel(ctx), name)) }()
	id, err := a.createListener(ctx, series, local.Listener{Name: name, Protocol: "http", Bind: []string{hostport.Join("127.0.0.1", uint32(port))}})
	if err != nil {
		return err
	}
	role := servingRole(object{id: true}, false)
	role["name"] = name
	if _, err = a.Create(ctx, registry.ClusterRole, role); err != nil {
		return err
	}
	_, err = a.listeners(ctx) // a store without listeners has shown none of their properties above
	return err
}

// deleteTrial deletes the role and the listener with a name, if they exist.
func (a api) deleteTrial(ctx context.Context, name string) error {
	for _, kind := range []registry.Kind{registry.ClusterRole, registry.Listener} { // the role refers to the listener
		all, err := a.All(ctx, kind)
		for _, o := range all {
			if o.Text("name") == name {
				err = a.Destroy(ctx, kind, o.Text("id"))
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}
