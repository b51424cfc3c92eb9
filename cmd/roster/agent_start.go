package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/cmd/internal/exit"
	"roster/internal/mail/background"
)

// agentStartFlags has the flags with which `agent join` starts the agent.
type agentStartFlags struct{ wanted, act bool }

func (f *agentStartFlags) addTo(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.wanted, "start", false, "enable and start the agent's unit, and wait until the agent reports to a member")
	cmd.Flags().BoolVar(&f.act, "act", false, `with --start: give the agent the rights of "roster agent enable --act"`)
}

// check returns an error if the flags cannot work with this config file on this host. It changes nothing.
func (f *agentStartFlags) check(ctx context.Context, path string) error {
	if !f.wanted {
		if f.act {
			return exit.Usagef("--act needs --start\n  fix: add --start, or run `roster agent enable --act` later")
		}
		return nil
	}
	if abs, _ := filepath.Abs(path); abs != defaultAgentConfig {
		return exit.Usagef("--start starts the unit %s, which reads %s\n  fix: leave out --config or --start", agentUnit, defaultAgentConfig)
	}
	if f.act {
		if err := checkObserveOverride(); err != nil {
			return err
		}
	}
	return agentUnit.checkHost(ctx, "leave out --start")
}

// startAgent enables the agent's unit, and waits until the agent has reported to a member. An agent that
// runs already is restarted, so that it reads its config and its certificate. It may be called again.
func startAgent(ctx context.Context, sh *shell, act bool) error {
	sh.printLine("Starting %s, and waiting until it reports to a member.", agentUnit)
	config, err := agent.LoadConfig(defaultAgentConfig)
	if err == nil {
		_, err = enableAgent(ctx, config, act, "restart")
	}
	if err == nil {
		err = agentUnit.await(ctx, sh, agentHasReported)
	}
	if err != nil {
		again := "roster agent enable && systemctl restart roster-agent"
		if act {
			again = "roster agent enable --act"
		}
		return fmt.Errorf("%w\n  fix: correct that, and run `%s`. The node has joined, and needs no new token", err, again)
	}
	sh.printLine("The agent of %s reports to the cluster, and starts at each boot.", config.Node)
	return nil
}

// agentHasReported asks systemd, because an agent's certificate may not read the cluster's status.
func agentHasReported(ctx context.Context) error {
	switch state := agentUnit.property(ctx, "StatusText"); state {
	case agent.LinkReported:
		return nil
	case "":
		return errors.New("the agent is not connected yet")
	default:
		return fmt.Errorf("the agent is %s", state)
	}
}

// printImportStep prints the command that follows startAgent.
func printImportStep(sh *shell) {
	config, _ := agent.LoadConfig(defaultAgentConfig) // the agent runs with it
	flags := ""
	for _, d := range config.Daemons {
		for _, s := range d.GetServices() {
			if d.GetDriver() == "stalwart" && slices.Contains(background.All(), s.GetName()) {
				flags = " --tasks --drain-idle 30s"
			}
		}
	}
	sh.printNext("If the cluster has a topology, add this node to a pool. Otherwise, once all nodes have joined, run as an admin:",
		"roster topology import"+flags+" -f mail.yaml")
}
