package takeover

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"roster/agent/daemon"
	"roster/agent/internal/config"
	"roster/agent/internal/host/formerunit"
	"roster/agent/internal/host/hosttool"
	"roster/agent/internal/mailserver/stalwart"
	"roster/agent/internal/mailserver/stalwart/setup"
)

// PlanGiveBack implements agent.PlanGiveBack. The plan is empty if the agent does not run Stalwart itself.
func (h Host) PlanGiveBack(path string) (plan setup.Plan, err error) {
	f, err := readFile(path)
	if err != nil || f.daemon.GetDriver() != config.DriverStalwart {
		return plan, err
	}
	unit := f.daemon.GetStalwart().GetUnit()
	if unit == "" {
		return plan, fmt.Errorf("this Stalwart was not taken over from a unit\n  fix: install a unit, and name it as `stalwart.unit` in %s", path)
	}
	state := hosttool.Unit(unit, "LoadState", "UnitFileState")
	if state["LoadState"] != "loaded" {
		return plan, fmt.Errorf("systemd cannot load %s\n  fix: see `systemctl status %[1]s`", unit)
	}
	changes := strings.Join(describe(f.daemon, givenBack(f.daemon)), "; ")
	plan.Add(fmt.Sprintf("Let %s run Stalwart again, and write into %s: %s.", unit, path, changes), func(ctx context.Context) error {
		return h.withoutAgent(ctx, f, func(instance string) error { return f.giveBack(ctx, instance) })
	})
	plan.Notes = []string{
		"If Roster has started the running process, the unit replaces it, and its sessions end. Push pauses if this node sends it. " +
			"To avoid both, drain the node first. A stopped Stalwart starts when you undrain the node.",
		"The node stays in the cluster. Its Stalwart runs all tasks again, and sends pushes itself. The last node resets `pushShardsTotal`.",
	}
	if state["UnitFileState"] == "disabled" {
		plan.Advice = []string{"The unit does not start at a boot. Run `systemctl enable " + unit + "`."}
	}
	return plan, nil
}

// giveBack writes the config last. So after a failure, the agent runs Stalwart as before.
func (f file) giveBack(ctx context.Context, instance string) error {
	section := f.resolved(f.daemon).GetStalwart()
	spec := daemon.Spec{Name: config.NameOf(f.daemon), Node: f.Content.GetNode(), Dir: f.daemonDir(), Owner: instance, Services: f.claims(f.daemon)}
	stopped, err := stalwart.Leave(ctx, spec, section)
	if err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx) // Stalwart may be down now
	err = formerunit.Named(section.GetUnit()).Unblock(ctx)
	if stopped {
		err = errors.Join(err, formerunit.Systemctl(ctx, "start", section.GetUnit()))
	}
	if err != nil {
		return err
	}
	return f.replaceDaemon(givenBack(f.daemon))
}
