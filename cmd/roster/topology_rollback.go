package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	v1 "roster/proto/roster/v1"
)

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
				AllowStop: change.allowStop, AllowShortage: change.allowShortage, AllowBelowFloor: change.allowBelowFloor,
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
