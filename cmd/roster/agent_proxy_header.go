package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/cmd/internal/terminal"
	filev1 "roster/proto/roster/file/v1"
)

// headerSetup has the flags of `agent proxy-header`.
type headerSetup struct {
	sh        *shell
	path      string
	balancers []string
	write     writeFlags
}

func newAgentProxyHeader(sh *shell) *cobra.Command {
	h := &headerSetup{sh: sh}
	cmd := &cobra.Command{
		Use:   "proxy-header",
		Short: "Let this host's daemons learn each client's address from the balancers",
		Long: `Let the daemons of this host take the PROXY header, in which a balancer names each client's
address. Run the command as root, on one node after the other. It shows its changes, and asks
you to confirm them. "roster agent join --balancer" makes the same changes on a new node.

For a balancer with a token of "roster token create balancer", an agent that acts makes these
changes by itself. Use the command for other balancers, or if "roster status" asks for it.

Postfix and Dovecot get a further port for each service, such as 20025 beside 25. Only the
balancers and this host can use these ports. The old ports stay open, and the renderer moves to
a new port once it has reached that port.

Stalwart gets the changes of "roster agent join --trust".

Run the command again after you have changed an entry in Postfix's master.cf. See
docs/operate/traffic.md.`,
		Example: "  roster agent proxy-header --balancer 10.0.0.8,10.0.0.9",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return h.run(cmd.Context()) },
	}
	addAgentConfigFlag(cmd, &h.path)
	cmd.Flags().StringSliceVar(&h.balancers, "balancer", nil, "`address` of each balancer; it replaces balancer.allow in the agent's config (default: that list)")
	h.write.addYesTo(cmd)
	return cmd
}

func (h *headerSetup) run(ctx context.Context) error {
	if os.Geteuid() != 0 {
		return errors.New("this command changes the configs of daemons\n  fix: run it as root")
	}
	config, _ := agent.LoadConfig(h.path) // the plan names its mistakes
	plans := []func() (agent.SetupPlan, error){func() (agent.SetupPlan, error) { return agent.PlanHeader(ctx, h.path, h.balancers) }}
	if slices.ContainsFunc(config.Daemons, func(d *filev1.DaemonConfig) bool { return d.GetStalwart() != nil }) {
		plans = append(plans, func() (agent.SetupPlan, error) {
			return agent.PlanJoin(ctx, h.path, agent.JoinOptions{Trust: true, Balancers: h.balancers})
		})
	}
	steps := 0
	for _, makePlan := range plans { // each one needs the config that the last has written
		plan, err := makePlan()
		if err == nil {
			err = confirmSetup(ctx, h.sh, &h.write, plan)
		}
		if err == nil {
			err = runSetup(ctx, h.sh, plan)
		}
		if err != nil {
			return err
		}
		steps += len(plan.Steps)
	}
	if steps == 0 {
		return h.sh.printResult(&filev1.WrittenFiles{}, "No Postfix, Dovecot or Stalwart of this host lacks the PROXY header. Nothing was changed.")
	}
	return h.sh.printResult(&filev1.WrittenFiles{Files: []string{h.path}}, "All changes are made. `roster status` shows whether a balancer still lacks the header here.")
}

// offerHeader sets up the PROXY header on a node that has just joined, if the operator agrees. Otherwise the join
// still succeeds. That is safe, since no renderer then offers the node's ports.
func (j *agentJoin) offerHeader(ctx context.Context) error {
	if len(j.flags.Balancers) == 0 {
		return nil
	}
	again := "roster agent proxy-header"
	if j.path != defaultAgentConfig {
		again += " --config " + j.path
	}
	plan, err := agent.PlanHeader(ctx, j.path, nil)
	if err != nil {
		j.sh.printProse("The PROXY header is not set up: %v", err)
	} else if err = confirmSetup(ctx, j.sh, &j.takeover.write, plan); errors.Is(err, terminal.ErrNoTerminal) || errors.Is(err, terminal.ErrDeclined) {
		j.sh.printLine("These changes were not confirmed, and were not made.")
	}
	if err != nil {
		j.sh.printLine("A renderer offers this node's mail ports after:  %s", again)
		return ctx.Err()
	}
	if err := runSetup(ctx, j.sh, plan); err != nil {
		return fmt.Errorf("the node has joined, but `%s` has failed: %w", again, err)
	}
	return nil
}
