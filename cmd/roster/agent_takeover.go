package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/cmd/internal/terminal"
	"roster/proto/atomicfile"
	filev1 "roster/proto/roster/file/v1"
)

// passwordVariable has the password of Stalwart's administrator, for scripts.
const passwordVariable = "ROSTER_STALWART_PASSWORD"

// takeoverFlags has the flags with which `agent join` changes Stalwart.
type takeoverFlags struct {
	agent.JoinOptions
	write writeFlags
}

func (f *takeoverFlags) addTo(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.TakeOver, "take-over", false, "let the agent run Stalwart instead of systemd, so that Roster can also place Stalwart's background tasks; with --start, this includes --act")
	cmd.Flags().BoolVar(&f.Trust, "trust", false, "make a running Stalwart trust each --balancer as a proxy, and never ban the balancers or this host; not needed for a balancer that joins with its token")
	f.write.addYesTo(cmd)
}

func (f *takeoverFlags) given() bool { return f.TakeOver || f.Trust }

// agreedPlan returns the changes that the flags ask for, once the operator has confirmed them.
func (f *takeoverFlags) agreedPlan(ctx context.Context, sh *shell, path string, host *discoverFlags) (agent.SetupPlan, error) {
	if !f.given() {
		return agent.SetupPlan{}, nil
	}
	f.Hosts = host.Hosts
	f.Balancers, f.Storage, f.Admin = host.Balancers, *host.answers["storage"], *host.answers["admin"]
	if file := *host.answers["password-file"]; file != "" {
		f.PasswordFile, _ = filepath.Abs(file) // without a working folder, the config's file stays
	}
	plan, err := agent.PlanJoin(ctx, path, f.JoinOptions)
	if err != nil {
		return plan, err
	}
	return plan, confirmSetup(ctx, sh, &f.write, plan)
}

// savePassword returns the usual file with Stalwart's password, beside a config. It asks for the password
// unless that file exists.
func savePassword(ctx context.Context, sh *shell, config string, made *newFiles) (path string, err error) {
	path = filepath.Join(filepath.Dir(config), "stalwart-password")
	if _, err := os.Lstat(path); err == nil {
		sh.printLine("Using the password in %s.", path)
		return path, nil
	}
	password, err := terminal.AskSecret(ctx, sh.in, sh.err, "Password of Stalwart's administrator: ", passwordVariable)
	if errors.Is(err, terminal.ErrNoTerminal) {
		return "", fmt.Errorf("%w, or give --password-file", err)
	}
	if err != nil {
		return "", err
	}
	made.files = append(made.files, path)
	return path, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), atomicfile.Write(path, []byte(password+"\n"), 0o600))
}

// confirmSetup shows a plan, and asks unless it has no steps.
func confirmSetup(ctx context.Context, sh *shell, flags *writeFlags, plan agent.SetupPlan) error {
	if len(plan.Steps) == 0 {
		return nil
	}
	sh.printLine("Roster will:")
	for i, step := range plan.Steps {
		sh.printProse("  %d. %s", i+1, step.Text)
		for line := range strings.Lines(step.Shows) {
			sh.printLine("       %s", strings.TrimSuffix(line, "\n"))
		}
	}
	for _, note := range plan.Notes {
		sh.printProse("Note: %s", note)
	}
	return flags.confirm(ctx, sh, "Make these changes?", "fix: add --yes")
}

// runSetup runs the steps of a plan, and prints its advice.
func runSetup(ctx context.Context, sh *shell, plan agent.SetupPlan) error {
	// After a lost SSH session, a step must still start the units that it has stopped.
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGHUP)
	defer stop()
	for i, step := range plan.Steps {
		if err := step.Do(ctx); err != nil {
			return fmt.Errorf("step %d: %w\n  fix: correct that, and run the same command again", i+1, err)
		}
		sh.printLine("Step %d of %d is done.", i+1, len(plan.Steps))
	}
	if plan.Undone != nil && plan.Undone() != nil {
		sh.printProse("Warning: %s", plan.Undone())
	}
	for _, advice := range plan.Advice {
		sh.printProse("Note: %s", advice)
	}
	return nil
}

func newAgentGiveBack(sh *shell) *cobra.Command {
	var path string
	var flags writeFlags
	cmd := &cobra.Command{
		Use:   "give-back",
		Short: "Let Stalwart run under its own unit again",
		Long: `Let systemd run Stalwart on this host again, instead of the agent. This undoes
"roster agent join --take-over". Run the command as root. It shows its changes, and asks you to
confirm them.

If the agent has started the running Stalwart, that process is replaced:

1. The process gets up to 2 minutes to finish its deliveries.
2. The process ends, and its clients are disconnected.
3. Stalwart's own systemd unit starts a new process.

The node stays in the cluster, and its agent now controls Stalwart through systemd. The
settings that "roster agent join --trust" made in Stalwart stay.

The command works without the members. It also runs when you remove Roster's package.`,
	}
	addAgentConfigFlag(cmd, &path)
	flags.addYesTo(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		plan, err := agent.PlanGiveBack(path)
		if err != nil {
			return err
		}
		if len(plan.Steps) == 0 {
			return sh.printResult(&filev1.WrittenFiles{}, "The agent does not run Stalwart itself. Nothing was changed.")
		}
		if os.Geteuid() != 0 {
			return errors.New("this command changes a unit\n  fix: run it as root")
		}
		if err := confirmSetup(cmd.Context(), sh, &flags, plan); err != nil {
			return err
		}
		if err := runSetup(cmd.Context(), sh, plan); err != nil {
			return err
		}
		return sh.printResult(&filev1.WrittenFiles{Files: []string{path}}, "Stalwart belongs to its unit again.")
	}
	return cmd
}
