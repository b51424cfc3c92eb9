package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/fsm/topology"
	"roster/internal/consent"
	v1 "roster/proto/roster/v1"
)

func newTopologyPlan(sh *shell) *cobra.Command {
	var input offlineFlags
	var check, detailed, wide bool
	var allowed consent.Given
	request := &v1.PlanTopologyRequest{}
	cmd := &cobra.Command{
		Use:   "plan [-f FILE | --revision N] [--nodes FILE [--from FILE]]",
		Short: "Show what Roster would do if you applied a topology",

		SuggestFor: []string{"validate", "check", "lint"},
		Long: `Show what Roster would do if you applied a topology now: which services start and stop on
which nodes, in which order, and why. The command changes nothing.

The plan has waves. A wave is a group of moves that Roster makes at the same time. Each wave
starts when the one before it is finished. These signs stand for the moves:

    +  start a service
    ~  drain a service: its sessions end
    -  stop a service
    =  move a node to another pool; its services do not change

With --check, the exit code is 1 if "roster topology apply" would refuse the topology, even if
you also give --detailed-exitcode. Add the same --allow flags that you would give to apply.

To approve moves that Roster proposes by itself, use "roster plan" instead.` + offlineHelp,
		Example: `  roster topology plan -f mail.yaml
  roster topology plan -f mail.yaml --check
  roster topology plan --revision 3
  roster topology plan -f new.yaml --nodes nodes.yaml --from old.yaml -o json`,
	}
	input.addTo(cmd, otherTopologyUsage)
	cmd.Flags().Uint64Var(&request.Revision, "revision", 0, "use this older `revision` of the topology instead of a file")
	addStaleFlag(cmd, &request.Stale)
	cmd.Flags().BoolVar(&detailed, "detailed-exitcode", false, "exit with 2 if the plan has moves, or if apply would make a new revision")
	cmd.Flags().BoolVar(&check, "check", false, "fail if apply would refuse the topology")
	addConsentFlags(cmd, &allowed)
	addWideFlag(cmd, &wide)
	exclude(cmd, "file", "revision")

	live := func(ctx context.Context, link *connect.Link, name string, source []byte) (*v1.PlanTopologyResponse, error) {
		request.FileName, request.Source = name, source
		return call(ctx, sh, v1.NewTopologyServiceClient(link).PlanTopology, request)
	}
	simulated := func(c *simulatedCluster) (*v1.PlanTopologyResponse, error) {
		c.warnWithoutFrom(sh)
		return c.plan()
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if check && input.file == "" && request.GetRevision() == 0 {
			return exit.Usagef("--check needs a topology\n  fix: name its file with -f, or add --revision")
		}
		response, err := queryOrSimulate(sh, cmd, &input, live, simulated)
		if err != nil {
			return err
		}
		err = sh.print(response, func(look view.Look) string { return view.Plan(look, response, wide) })
		if err == nil && check {
			err = checkPlan(response, allowed)
		}
		return exitIfChanged(err, detailed && (makesRevision(response) || len(response.GetPlan().GetWaves()) > 0))
	}
	return cmd
}

func addWideFlag(cmd *cobra.Command, wide *bool) {
	cmd.Flags().BoolVar(wide, "wide", false, "also show the steps and the time limit of each move, and what happens if it fails")
}

// warnWithoutFrom warns if the nodes run services, and their topology is not known.
func (c *simulatedCluster) warnWithoutFrom(sh *shell) {
	serves := slices.ContainsFunc(c.Nodes, func(n *v1.Node) bool { return len(n.GetAssignments()) > 0 })
	if serves && c.from == nil {
		say(sh.noteStream(), "Warning: these nodes run services. Name their topology with --from, or the plan may differ from the cluster's.")
	}
}

// plan returns the same answer as a member of a real cluster.
func (c *simulatedCluster) plan() (*v1.PlanTopologyResponse, error) {
	plan, err := c.Plan(c.wanted.GetTopology())
	if err != nil {
		return nil, explainImpossible(err)
	}
	c.lines.Mark(plan.GetConflicts())
	response := &v1.PlanTopologyResponse{Plan: plan}
	response.Changes, response.TextChanged = topology.DiffRevisions(c.from, c.wanted)
	return response, nil
}
