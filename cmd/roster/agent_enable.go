package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"roster/agent"
	filev1 "roster/proto/roster/file/v1"
)

// observeOverride hides the package's file that keeps the agent from acting.
const observeOverride = "/etc/systemd/system/roster-agent.service.d/observe.conf"

// gateOrder starts the gate before the units that the agent's config names.
const gateOrder = "/etc/systemd/system/roster-gate.service.d/roster-daemons.conf"

func writeGateOrder(config agent.Config) error {
	text := "# `roster agent enable --act` writes this file.\n[Unit]\n"
	for _, d := range config.Daemons {
		for _, unit := range strings.Fields(d.GetSystemd().GetUnit() + " " + d.GetSystemd().GetOtherUnit()) {
			if filepath.Ext(unit) == "" {
				unit += ".service"
			}
			text += "Before=" + unit + "\n"
		}
	}
	return errors.Join(os.MkdirAll(filepath.Dir(gateOrder), 0o755), os.WriteFile(gateOrder, []byte(text), 0o644))
}

func newAgentEnable(sh *shell) *cobra.Command {
	var act bool
	cmd := &cobra.Command{
		Use:   "enable",
		Short: "Start the agent's unit, now and at each boot",
		Long: `Start the agent's unit, now and at each boot. The agent has the rights to observe.

With --act, the agent runs as root, and the gate closes unused ports during a boot. In observe
mode, it still changes nothing until you run "roster node activate". No mail daemon restarts.`,
	}
	cmd.Flags().BoolVar(&act, "act", false, "give the agent the rights to start and stop daemons, and enable the gate's unit")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if !hasUnit("roster-agent") || os.Geteuid() != 0 {
			return errors.New("this command needs root, systemd and Roster's package\n  fix: install the package and run it as root, or run `roster agent` yourself")
		}
		config, err := agent.LoadConfig("/etc/roster/agent.yaml")
		if err != nil {
			return err
		}
		steps, written := [][]string{{"enable", "--now", "roster-agent"}}, &filev1.WrittenFiles{}
		if act {
			if target, _ := os.Readlink(observeOverride); target != os.DevNull {
				if err := errors.Join(os.MkdirAll(filepath.Dir(observeOverride), 0o755), os.Symlink(os.DevNull, observeOverride)); err != nil {
					return fmt.Errorf("%w\n  fix: move %s away if it exists", err, observeOverride)
				}
				written.Files = []string{observeOverride}
			}
			if err := writeGateOrder(config); err != nil {
				return err
			}
			written.Files = append(written.Files, gateOrder)
			steps = [][]string{{"daemon-reload"}, {"enable", "--now", "roster-gate"}, {"enable", "roster-agent"}, {"restart", "roster-agent"}}
		}
		for _, args := range steps {
			if out, err := exec.CommandContext(cmd.Context(), "systemctl", args...).CombinedOutput(); err != nil {
				return fmt.Errorf("systemctl %s: %w: %s\n  fix: read `journalctl -u roster-agent`", args[0], err, out)
			}
		}
		sh.printLine("The agent of %s runs, now and after each boot.", config.Node)
		return sh.printData(written)
	}
	return cmd
}
