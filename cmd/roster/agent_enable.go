package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/cmd/internal/exit"
	"roster/proto/atomicfile"
	filev1 "roster/proto/roster/file/v1"
)

// observeOverride hides the package's file that keeps the agent from acting.
const observeOverride = "/etc/systemd/system/roster-agent.service.d/observe.conf"

// gateOrder starts the gate before the units that the agent's config names.
const gateOrder = "/etc/systemd/system/roster-gate.service.d/roster-daemons.conf"

func writeGateOrder(config agent.Config) error {
	text := "# `roster agent enable --act` writes this file.\n[Unit]\n"
	for _, d := range config.Daemons {
		for unit := range strings.FieldsSeq(d.GetSystemd().GetUnit() + " " + d.GetSystemd().GetOtherUnit() + " " + d.GetStalwart().GetUnit()) {
			if filepath.Ext(unit) == "" {
				unit += ".service"
			}
			text += "Before=" + unit + "\n"
		}
	}
	return errors.Join(os.MkdirAll(filepath.Dir(gateOrder), 0o755), atomicfile.Write(gateOrder, []byte(text), 0o644))
}

func newAgentEnable(sh *shell) *cobra.Command {
	var act bool
	var users usersFlags
	cmd := &cobra.Command{
		Use:   "enable",
		Short: "Start the agent with systemd, now and at each boot",
		Long: `Start the agent with systemd, now and at each boot. No mail daemon restarts.

Without --act, the agent can only observe: it reports what runs, and changes nothing.

With --act, the agent runs as root, so that it can start and stop daemons. But if its
config says "mode: observe", it changes nothing until you run "roster node activate".

--act also enables the systemd unit roster-gate. At each boot, that unit closes the ports of
the services that this node should not serve.

--users also changes the config of a Dovecot on shared files, and reloads it. The command shows
these changes, and asks. If Dovecot has no password for doveadm, the command asks for one, or
reads it from ` + doveadmVariable + `. It ends with "roster agent check". See
docs/mail-servers/dovecot/shared-files.md.`,
	}
	cmd.Flags().BoolVar(&act, "act", false, "give the agent the rights to start and stop daemons, and enable the unit roster-gate")
	users.addTo(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if users.fence != "" && !users.wanted {
			return exit.Usagef("--fence needs --users\n  fix: add --users")
		}
		if err := agentUnit.checkHost(cmd.Context(), "run `roster agent` yourself"); err != nil {
			return err
		}
		config, err := agent.LoadConfig(defaultAgentConfig)
		if err != nil {
			return err
		}
		if users.wanted {
			return users.prepare(cmd.Context(), sh, config)
		}
		verb := "start"
		if act {
			verb = "restart" // a running agent keeps its old rights
		}
		written, err := enableAgent(cmd.Context(), config, act, verb)
		if err != nil {
			return err
		}
		sh.printLine("The agent of %s runs, now and after each boot.", config.Node)
		return sh.printData(&filev1.WrittenFiles{Files: written})
	}
	return cmd
}

// enableAgent enables the agent's unit, and starts it with a verb of systemctl. It returns the files that it wrote.
func enableAgent(ctx context.Context, config agent.Config, act bool, verb string) (written []string, err error) {
	if act {
		if written, err = allowActing(ctx, config); err != nil {
			return nil, err
		}
	}
	if err := agentUnit.systemctl(ctx, "enable"); err != nil {
		return nil, err
	}
	return written, agentUnit.systemctl(ctx, verb)
}

// allowActing lets the agent run as root from its next start on, and enables the gate's unit.
func allowActing(ctx context.Context, config agent.Config) (written []string, err error) {
	if err := checkObserveOverride(); err != nil {
		return nil, err
	}
	if !overridesObserve() {
		if err := errors.Join(os.MkdirAll(filepath.Dir(observeOverride), 0o755), os.Symlink(os.DevNull, observeOverride)); err != nil {
			return nil, err
		}
		written = []string{observeOverride}
	}
	if err := writeGateOrder(config); err != nil {
		return nil, err
	}
	if out, err := exec.CommandContext(ctx, "systemctl", "daemon-reload").CombinedOutput(); err != nil {
		return nil, fmt.Errorf("systemctl daemon-reload: %w: %s", err, out)
	}
	return append(written, gateOrder), gateUnit.systemctl(ctx, "enable", "--now")
}

func overridesObserve() bool {
	target, _ := os.Readlink(observeOverride)
	return target == os.DevNull
}

// checkObserveOverride returns an error if an operator's own file is in the place of observeOverride.
func checkObserveOverride() error {
	if _, err := os.Lstat(observeOverride); err == nil && !overridesObserve() {
		return fmt.Errorf("%s exists, and is not a link to %s\n  fix: move it away", observeOverride, os.DevNull)
	}
	return nil
}
