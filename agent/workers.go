package agent

import (
	"fmt"
	"os"
	"path/filepath"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/daemon/gate"
	"roster/agent/measure"
	"roster/agent/watch"
	"roster/agent/worker"
	"roster/proto/enum"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// workerHost returns what all workers share.
func (a *Agent) workerHost() *worker.Host {
	return &worker.Host{
		Goals: a.held, Claims: a.link, Monitor: a.monitor, States: a.daemons, RefreshFreeze: a.refreshFreeze,
		Observes: a.observes(), LacksRights: a.observer, RanBefore: config.RanBefore(a.cfg),
		Balancers: a.balancerTexts, TellsBalancers: a.tellsBalancers.Load,
		NeverStop: a.cfg.NeverStop, ProbeInterval: a.cfg.ProbeInterval, Probe: a.cfg.Probe,
		ServingInterval: a.servingInterval, WantsQuickProbes: a.servingInterval < defaultServingInterval,
		Simulated: a.cfg.Host != nil, Ticks: a.ticks, Log: a.log,
	}
}

// openDaemon gives a daemon its folder, driver, watchers, meter and worker. It starts nothing.
func (a *Agent) openDaemon(d *filev1.DaemonConfig, table *gate.Table, host *worker.Host) (*worker.Worker, error) {
	spec := a.specOf(d, filepath.Join(a.cfg.Dir, "daemons"), a.instance)
	_, noFolder := os.Stat(spec.Dir)
	spec.Known = noFolder == nil && config.RanBefore(a.cfg)
	if err := os.MkdirAll(spec.Dir, 0o755); err != nil {
		return nil, err
	}
	mode := a.modes[spec.Name].ChangeMode
	a.log.Info("daemon", "daemon", spec.Name, "driver", d.GetDriver(), "change_mode", enum.Word(mode))

	// The driver asks the watchers before a start, and the watchers ask the driver. So the list is filled later.
	list, counts := new(watch.List), new(worker.Counts)
	spec.MayStart, spec.Placed = list.MayStart, a.held.IsPlaced
	spec.StartAdvanced = a.monitor.Daemon(spec.Name).StartAdvanced
	spec.KnownSessions, spec.KnownQueue = counts.Sessions, counts.Queue
	driver, err := a.openDriver(d, spec, mode)
	if err != nil {
		return nil, err
	}

	watched := a.watchedDaemon(d, spec, driver)
	if watched.Separate {
		a.watchSecrets(watched.Server)
	}
	list.Open(watchers, watched)
	watched.Prober.OnHandshake = list.Saw
	watched.Prober.OnWait = a.monitor.AwaitGreeting
	a.watchers = append(a.watchers, list)

	meter := measure.NewMeter(measure.MeterConfig{
		Daemon: d, Spec: spec, Driver: driver, StateOf: a.monitor.StateOf, ProbeInterval: a.cfg.ProbeInterval, Ticks: a.ticks, Log: a.log,
	})
	a.meters.Add(meter)

	if mode == v1.ChangeMode_CHANGE_MODE_GATE {
		driver = gate.New(driver, table, spec)
	}
	w, err := worker.New(worker.Config{
		Daemon: d, Spec: spec, Mode: mode, Driver: driver, Software: watched.Software, Server: watched.Server,
		Prober: watched.Prober, Meter: meter, Counts: counts, Watchers: list, Host: host,
	})
	if err != nil {
		_ = driver.Close()
		return nil, fmt.Errorf("daemon %s: %w", spec.Name, err)
	}
	return w, nil
}

// openDriver returns the driver from Config.Drivers, or opens the one that the daemon's config names.
func (a *Agent) openDriver(d *filev1.DaemonConfig, spec daemon.Spec, mode v1.ChangeMode) (daemon.Driver, error) {
	if given := a.cfg.Drivers[spec.Name]; given != nil {
		return given, nil
	}
	return config.OpenDriver(d, spec, mode)
}
