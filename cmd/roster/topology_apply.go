package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	v1 "roster/proto/roster/v1"
)

func newTopologyApply(sh *shell) *cobra.Command {
	var path string
	change := &topologyChange{sh: sh}
	cmd := &cobra.Command{
		Use:   "apply -f FILE",
		Short: "Apply a topology file to the cluster",
		Long: `Apply a topology file to the cluster. The command shows the plan and asks you to confirm it. If
the cluster changes before you answer, it shows the new plan and asks again.

In a script, add one of these flags:

- --yes applies the topology without a question.
- --plan ID applies it only if the plan is still the one that "roster topology plan" showed.
  That command prints the ID in the line "Basis".

The command refuses a dangerous change, and names the --allow flag that accepts it. A change
of the model needs none.

The command also fails if the cluster would not survive a failure that is listed under
"survives" in the topology. To test all this without a change, run
"roster topology plan --check".`,
		Example: "  roster topology apply -f mail.yaml --wait\n  roster topology apply -f mail.yaml --plan ID",
	}
	addFileFlag(cmd, &path, "topology `file`; - reads standard input, and then needs --yes or --plan")
	change.addTo(cmd)
	cmd.Flags().BoolVar(&change.detailed, "detailed-exitcode", false, "exit with 2 if the command changed the topology, and with 0 if it was already the same")

	return change.command(sh, cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		if path == "" {
			return exit.Usagef("the file is missing: name it with -f")
		}
		name, source, err := sh.readSource(path)
		if err != nil {
			return err
		}
		topology := v1.NewTopologyServiceClient(link)
		change.plan = &v1.PlanTopologyRequest{Source: source, FileName: name}
		change.apply = func(ctx context.Context, basis string) (uint64, error) {
			response, err := call(ctx, sh, topology.ApplyTopology, &v1.ApplyTopologyRequest{
				RequestId: change.id(link), Source: source, FileName: name,
				ExpectedRevision: change.expected.get(), Basis: basis,
				AllowStop: change.allowed.Stop, AllowEnd: change.allowed.End, AllowShortage: change.allowed.Shortage, AllowBelowFloor: change.allowed.BelowFloor,
			})
			if err != nil {
				return 0, err
			}
			done := "Revision %d is now the current topology."
			if change.changed = response.GetChanged(); !change.changed {
				done = "Nothing changed: revision %d is already the same."
			}
			return response.GetRevision(), sh.printResult(response, done, response.GetRevision())
		}
		return change.run(ctx, link)
	})
}

func newTopologyRollback(sh *shell) *cobra.Command {
	change := &topologyChange{sh: sh}
	cmd := &cobra.Command{
		Use:   "rollback REVISION",
		Short: "Return to an old revision of the topology",
		Long: `Return to an old revision of the topology. Its content gets a new revision number. The
command shows the plan and asks you to confirm it.`,
		Example: "  roster topology history\n  roster topology rollback 3 --wait",
		Args:    arguments(1, 1),
	}
	change.addTo(cmd)

	return change.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		number, err := revision(args[0])
		if err != nil {
			return err
		}
		topology := v1.NewTopologyServiceClient(link)
		change.plan = &v1.PlanTopologyRequest{Revision: number}
		change.apply = func(ctx context.Context, basis string) (uint64, error) {
			response, err := call(ctx, sh, topology.RollbackTopology, &v1.RollbackTopologyRequest{
				RequestId: change.id(link), Revision: number,
				ExpectedRevision: change.expected.get(), Basis: basis,
				AllowStop: change.allowed.Stop, AllowEnd: change.allowed.End, AllowShortage: change.allowed.Shortage, AllowBelowFloor: change.allowed.BelowFloor,
			})
			if err != nil {
				return 0, err
			}
			return response.GetRevision(), sh.printResult(response,
				"Revision %d is now the current topology. It is the same as revision %d.", response.GetRevision(), number)
		}
		return change.run(ctx, link)
	})
}
