package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/cmd/internal/terminal"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
)

// doveadmVariable has the password with which Dovecots call each other, for scripts.
const doveadmVariable = "ROSTER_DOVEADM_PASSWORD"

// settledWithin is how long the agent may take to follow a reload of Dovecot.
const settledWithin = 20 * time.Second

// usersFlags has the flags with which `agent enable` prepares Dovecot for a pool with `users`.
type usersFlags struct {
	wanted bool
	fence  string
	write  writeFlags
}

func (f *usersFlags) addTo(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.wanted, "users", false, "prepare Dovecot on shared files to keep each user on one node; this includes --act")
	cmd.Flags().StringVar(&f.fence, "fence", "", `with --users: the `+"`program`"+` that powers a lost host off; it gets the arguments "off" or "status", and the node`)
	f.write.addYesTo(cmd)
}

// prepare shows the changes, makes them once the operator agrees, and then checks the host.
func (f *usersFlags) prepare(ctx context.Context, sh *shell, config agent.Config) error {
	plan, err := f.plan(ctx, sh, config)
	if err != nil {
		return err
	}
	if err := confirmSetup(ctx, sh, &f.write, plan); err != nil {
		return err
	}
	if err := runSetup(ctx, sh, plan); err != nil {
		return err
	}
	sh.printLine("The agent of %s runs, now and after each boot.", config.Node)
	return checkAgent(ctx, sh, defaultAgentConfig, inspectSettled)
}

func (f *usersFlags) plan(ctx context.Context, sh *shell, config agent.Config) (plan agent.SetupPlan, err error) {
	if err := checkObserveOverride(); err != nil {
		return plan, err
	}
	if f.fence != "" {
		if plan, err = agent.PlanFence(defaultAgentConfig, f.fence); err != nil {
			return plan, err
		}
	} else if len(config.Fence) == 0 {
		plan.Notes = append(plan.Notes, "Without --fence, the users of a lost host stay offline until you run `roster node fenced`.")
	}
	plan.Add("Restart the agent, with the right to start and stop daemons.", func(ctx context.Context) error {
		_, err := enableAgent(ctx, config, true, "restart")
		return err
	})
	edits, err := agent.PlanUsers(ctx, config, func() (string, error) {
		return terminal.AskSecret(ctx, sh.in, sh.err, "Password for doveadm, the same on all nodes: ", doveadmVariable)
	})
	plan.Steps = append(plan.Steps, edits.Steps...)
	return plan, err
}

// inspectSettled is like agent.Inspect, but gives the agent time to end the faults that a change has caused.
func inspectSettled(ctx context.Context, config agent.Config) (*filev1.AgentCheck, error) {
	began := time.Now()
	for {
		found, err := agent.Inspect(ctx, config)
		if err != nil || countFaults(found) == 0 || time.Since(began) > settledWithin || !pause.For(ctx, 2*time.Second) {
			return found, err
		}
	}
}
