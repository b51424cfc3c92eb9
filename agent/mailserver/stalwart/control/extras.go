package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"roster/agent/daemon"
	"roster/agent/daemon/process"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// extra is a process without listeners that does the work of one service. Stalwart decides about some work
// only at its start. The process that serves clients starts without that work, so it need not restart when
// the service moves.
type extra struct {
	// name is that of its folder, and the first part of its host name.
	name    string
	service string
	// task is the only task of its role.
	task string
	// shard is its shard of push.
	shard uint32

	driver *process.Driver
}

// allExtras has one sender for each shard of push, and the indexer of 1.x.
var allExtras = []extra{
	{name: "push-1", service: push, task: pushTask, shard: 1},
	{name: "push-2", service: push, task: pushTask, shard: 2},
	{name: "indexer", service: indexing, task: indexingTask, shard: noShard},
}

// OpenExtras creates the drivers of the extra processes. It also does that after a service has left
// the config, so that its processes are stopped.
func (ctl *Control) OpenExtras() error {
	for _, e := range allExtras {
		spec := ctl.Spec
		spec.Name, spec.Dir = spec.Name+"-"+e.name, filepath.Join(spec.Dir, e.name)
		spec.Services = []*v1.ServiceClaim{{Name: e.service}}
		if may := spec.MayStart; may != nil { // the serving process runs, so the series must not change
			spec.MayStart = func(ctx context.Context, _ bool) error { return may(ctx, true) }
		}
		if _, err := os.Stat(spec.Dir); err != nil {
			if !ctl.Serves(e.service) {
				continue
			}
			if err := inheritFolder(ctl.Spec.Dir, e.name); err != nil {
				return fmt.Errorf("take over the process %s: %w", e.name, err)
			}
		}
		c := process.Command{
			ProcessConfig: &filev1.ProcessConfig{Argv: []string{ctl.Config.GetProgram()}, Env: ctl.Config.GetEnv()},
			RunAs:         ctl.RunAsUser,
			InUnit:        ctl.InUnit(),
			Arguments: func(ctx context.Context, _ process.Instance) (argv, env []string, err error) {
				return ctl.extraArguments(ctx, e)
			},
		}
		if e.service == indexing {
			c.Settle = func(ctx context.Context, _ process.Instance) error { return ctl.awaitIndexing(ctx) }
		}
		var err error
		if e.driver, err = process.New(spec, c); err != nil {
			return err
		}
		ctl.extras = append(ctl.extras, e)
	}
	return nil
}

// inheritFolder moves the folder of an extra process to dir, if the daemon had another name before. Only one
// daemon of a node can list a service. Without its folder, the old process would work beside a new one.
func inheritFolder(dir, name string) error {
	daemons := filepath.Dir(dir)
	old, err := fs.Glob(os.DirFS(daemons), "*/"+name)
	if len(old) == 0 {
		return err
	}
	return cmp.Or(os.MkdirAll(dir, 0o755), os.Rename(filepath.Join(daemons, old[0]), filepath.Join(dir, name)))
}

func (ctl *Control) closeExtras() (err error) {
	for _, e := range ctl.extras {
		err = errors.Join(err, e.driver.Close())
	}
	return err
}

// extraArguments prepares the database for an extra process.
func (ctl *Control) extraArguments(ctx context.Context, e extra) (argv, env []string, err error) {
	host, err := ctl.hostname()
	if err != nil {
		return nil, nil, err
	}
	name, role := e.name+"."+host, "roster-"+e.service+"-"+host
	err = ctl.prepare(ctx, name, func(ctx context.Context, a api, _ local.Series) error {
		if e.service == push {
			if err := a.prepareShards(ctx); err != nil {
				return err
			}
		}
		_, err := a.Create(ctx, registry.ClusterRole, object{"name": role, "listeners": object{"@type": "DisableAll"},
			"tasks": object{"@type": "EnableSome", "taskTypes": object{e.task: true}}})
		if errors.Is(err, registry.ErrTaken) { // an earlier start created it
			return nil
		}
		return err
	})
	env = append(ctl.Environment(), hostVariable+"="+name, roleVariable+"="+role, shardSetting(e.shard), noWebPages)
	return []string{"--config", ctl.Config.GetConfig()}, env, err
}

// set starts or stops the process.
func (e extra) set(ctx context.Context, mode daemon.Mode) error {
	// It has no clients, so one that a signal has stopped is replaced.
	if i := e.driver.Serving(); i != nil && procfs.Suspended(i.PID) && i.Signal(syscall.SIGKILL) == nil {
		_ = i.Wait(ctx) // Set fails too if ctx has ended
	}
	return e.driver.Set(ctx, daemon.Set{e.service: mode})
}

// works reports whether the process has started. The last step of Stalwart's start is to catch SIGTERM.
func (e extra) works() bool {
	i := e.driver.Serving()
	return i != nil && i.Catches(syscall.SIGTERM) && !procfs.Suspended(i.PID)
}

// hasExtras reports whether extra processes do the work of a service beside the serving process p.
func hasExtras(service string, p local.Process) bool {
	return service == push || service == indexing && leavesIndexing(p)
}

// needs reports whether an extra process must run beside the serving process p. If no node has its service,
// it runs on each one that serves anything, so that the work never ends. want is nil before the first Set.
// It never runs without a serving process, because the next one may be of another series.
func (ctl *Control) needs(e extra, p local.Process, want daemon.Set) bool {
	if p.PID == 0 || !hasExtras(e.service, p) {
		return false
	}
	active := want == nil || slices.Contains(slices.Collect(maps.Values(want)), daemon.Open)
	everywhere := ctl.Serves(e.service) && !ctl.Spec.IsPlaced(e.service)
	return want[e.service] == daemon.Open || want[e.service] == daemon.Absent && everywhere && active
}

// StopExtras stops the extra processes that a set does not need.
func (ctl *Control) StopExtras(ctx context.Context, want daemon.Set) error {
	for _, e := range ctl.extras {
		if want.Runs() && ctl.needs(e, ctl.Current(ctx), want) {
			continue
		}
		if err := e.set(ctx, daemon.Absent); err != nil {
			return err
		}
	}
	return nil
}

// StartExtras starts the extra processes that a set needs.
func (ctl *Control) StartExtras(ctx context.Context, want daemon.Set) (err error) {
	failed := make(map[string]bool)
	for _, e := range ctl.extras {
		if failed[e.service] || !ctl.needs(e, ctl.Current(ctx), want) {
			continue
		}
		if fault := e.set(ctx, daemon.Open); fault != nil {
			failed[e.service], err = true, errors.Join(err, fault)
		}
	}
	return err
}

// ObserveExtras adds the services of the extra processes to the observation of the serving process p.
func (ctl *Control) ObserveExtras(ctx context.Context, p local.Process, o *daemon.Observation) {
	want := ctl.Wanted()
	lacksOne := make(map[string]bool)
	for _, e := range ctl.extras {
		lacksOne[e.service] = lacksOne[e.service] || !e.works()
		seen, err := e.driver.Observe(ctx)
		shouldRun := o.Running && ctl.needs(e, p, want)
		o.Unfinished = o.Unfinished || seen.Unfinished || seen.Running != shouldRun
		if err != nil {
			why := diagnosis.Of(err)
			seen.Detail, seen.Fix = why.Cause, why.Fix
		}
		if o.Detail == "" && seen.Detail != "" {
			o.Detail, o.Fix = "the process for "+e.service+": "+seen.Detail, seen.Fix
		}
	}
	for service, lacks := range lacksOne {
		switch {
		case !ctl.Serves(service) || !hasExtras(service, p):
		case !o.Running:
			o.Services[service] = daemon.Service{}
		default:
			// Processes that run because no node has the service do not make it a service of this one.
			on := !lacks && (want == nil || want[service] == daemon.Open)
			o.Services[service] = daemon.Service{Mode: ctl.Mode(service, on), Sessions: new(uint32)}
		}
	}
}
