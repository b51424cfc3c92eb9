package agent

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/internal/diagnosis/redact"
	filev1 "roster/proto/roster/file/v1"
)

// Inspect returns what an agent would do with a config on this host, and the state of the
// host's daemons. It probes and checks once, and changes no daemon. A check that passes ends
// the agent's wait after a refused login. An error means that the agent would not start.
// Problems with one daemon are listed in that daemon's Faults. The result has no secret that the agent knows.
func Inspect(ctx context.Context, cfg Config) (*filev1.AgentCheck, error) {
	a, err := New(cfg)
	if err != nil {
		return nil, err
	}
	// Use a temporary folder, because a running agent may have locked the data folder.
	dir, err := os.MkdirTemp("", "roster-check")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	found, ownDir := &filev1.AgentCheck{Node: cfg.Node}, filepath.Join(cfg.Dir, "daemons")
	lacksRights := !a.observes() && (a.observer || unitRunsAsObserver(ctx))
	for _, d := range cfg.Daemons {
		spec, own := a.specOf(d, dir, "check"), a.specOf(d, ownDir, "")
		if err := os.MkdirAll(spec.Dir, 0o700); err != nil {
			return nil, err
		}
		copyRecords(d, own, spec)
		one, err := a.inspect(ctx, d, spec)
		if err != nil {
			return nil, err
		}
		if lacksRights {
			one.Faults = append(one.Faults, mayOnlyObserve)
		}
		found.Daemons = append(found.Daemons, one)
	}
	// A fix must name the files of the running agent.
	found = redact.Strings(found, func(_, text string) string { return strings.ReplaceAll(text, dir, ownDir) })
	return a.withoutSecrets(ctx, found), nil
}

// inspect returns the findings about one daemon.
func (a *Agent) inspect(ctx context.Context, d *filev1.DaemonConfig, spec daemon.Spec) (*filev1.DaemonCheck, error) {
	mode := a.modes[spec.Name]
	driver, err := config.OpenDriver(d, spec, mode.ChangeMode)
	if err != nil {
		return nil, err
	}
	defer func() { _ = driver.Close() }()
	watched := a.watchedDaemon(d, spec, driver)
	a.watchSecrets(watched.Server)
	return inspectedDaemon{
		Daemon: watched, Driver: driver, Mode: mode, Kinds: watchers,
		Agent: a.cfg, Balancers: a.balancerTexts(), ServingInterval: a.servingInterval, ProbesReplaced: a.cfg.Probe != nil,
	}.Inspect(ctx)
}
