package takeover

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/host/formerunit"
	"roster/internal/thishost"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// The package's unit runs the agent with this config.
const (
	agentUnit       = "roster-agent.service"
	configOfTheUnit = "/etc/roster/agent.yaml"
)

// file is an agent's config with one Stalwart.
type file struct {
	config.File
	// daemon is that Stalwart's entry, as it is written.
	daemon *filev1.DaemonConfig
	// balancer is written with the next change.
	balancer *filev1.BalancerConfig
}

var errNoStalwart = errors.New("this agent has no Stalwart")

// readFile also returns the file with errNoStalwart.
func readFile(path string) (f file, err error) {
	if f.File, err = config.ReadFile(path); err != nil {
		return f, err
	}
	f.balancer = f.Content.GetBalancer()
	for _, d := range f.Content.GetDaemons() {
		if d.GetStalwart() == nil {
			continue
		}
		if f.daemon != nil {
			return f, fmt.Errorf("%s lists several Stalwarts\n  fix: edit it yourself, as docs/reference/agent-config.md says", path)
		}
		f.daemon = d
	}
	if f.daemon == nil {
		return f, fmt.Errorf("%w\n  fix: if the host has one, start it, and move an old %s away", errNoStalwart, path)
	}
	return f, nil
}

// with returns the content of the file with another entry for its Stalwart, and the index of that entry.
func (f file) with(d *filev1.DaemonConfig) (*filev1.AgentConfig, int) {
	content, at := proto.CloneOf(f.Content), slices.Index(f.Content.GetDaemons(), f.daemon)
	if f.daemon == nil {
		content.Daemons, at = append(content.Daemons, nil), len(content.GetDaemons())
	}
	content.Daemons[at], content.Balancer = d, f.balancer
	return content, at
}

// resolved returns a copy of an entry as the agent would read it.
func (f file) resolved(d *filev1.DaemonConfig) *filev1.DaemonConfig {
	content, at := f.with(d)
	return f.Resolve(content).Daemons[at]
}

func (f file) claims(d *filev1.DaemonConfig) []*v1.ServiceClaim {
	return config.Claims(config.Config{Daemons: []*filev1.DaemonConfig{f.resolved(d)}}, nil).GetServices()
}

// spec describes an entry to its driver. instance is the id of the agent's data folder.
func (f file) spec(d *filev1.DaemonConfig, instance string) daemon.Spec {
	return daemon.Spec{Name: config.NameOf(d), Node: f.Content.GetNode(), Dir: f.dirOf(d), Owner: instance, Services: f.claims(d)}
}

func (f file) dataDir() string { return f.Resolve(f.Content).Dir }

func (f file) daemonDir() string { return f.dirOf(f.daemon) }

func (f file) dirOf(d *filev1.DaemonConfig) string {
	return filepath.Join(f.dataDir(), "daemons", config.NameOf(d))
}

// replaceDaemon writes the file with another entry. A new driver finds the running process itself.
func (f file) replaceDaemon(next *filev1.DaemonConfig) error {
	if next.GetDriver() != f.daemon.GetDriver() {
		if err := (command.Runner{Spec: daemon.Spec{Dir: f.daemonDir()}}).WriteRecord(nil); err != nil {
			return err
		}
	}
	return f.write(next)
}

func (f file) write(next *filev1.DaemonConfig) error {
	content, _ := f.with(next)
	return f.Replace(content)
}

// withoutAgent calls do while no agent uses the data folder, with the id of that folder. The agent's
// unit is stopped meanwhile. Daemons continue.
func (h Host) withoutAgent(ctx context.Context, f file, do func(instance string) error) (err error) {
	is := func(state string) bool { return formerunit.Systemctl(ctx, "is-"+state, agentUnit) == nil }
	shouldRun := is("active") || is("enabled") // an attempt that was killed has left it stopped
	if f.Path == configOfTheUnit && shouldRun {
		defer func() { err = errors.Join(err, formerunit.Systemctl(context.WithoutCancel(ctx), "start", agentUnit)) }()
		if err := formerunit.Systemctl(ctx, "stop", agentUnit); err != nil {
			return err
		}
	}
	lock, instance, err := h.OpenFolder(f.dataDir())
	if err != nil {
		return err
	}
	return errors.Join(do(instance), thishost.Unlock(lock))
}
