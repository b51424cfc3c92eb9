package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/draft"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/fsm/topology"
	"roster/internal/slice"
	"roster/proto/atomicfile"
	v1 "roster/proto/roster/v1"
)

func newTopologyImport(sh *shell) *cobra.Command {
	var path, name string
	var replace, detailed bool
	var with draft.Options
	cmd := &cobra.Command{
		Use:   "import [-f FILE]",
		Short: "Write a topology for the services that already run",
		Long: `Write a topology that describes what your nodes run now. Use this command when you begin to use
Roster with existing mail servers. It changes nothing in the cluster.

Nodes that run the same services go into one pool, which lists them by name.

The command also shows what Roster would change if you applied this topology. That plan should
be empty. If it is not empty, find the reason before you apply the topology.

With --tasks, the topology also gets pools for Stalwart's background tasks: housekeeping,
indexing and push. A store gets a pool for a task only if its nodes can run that task. The plan
is then not empty, but it changes only these tasks.`,
		Example: "  roster topology import -f mail.yaml\n  roster topology apply -f mail.yaml\n  roster node activate node-1",
	}
	addFileFlag(cmd, &path, "write the topology to this `file`, instead of standard output")
	cmd.Flags().StringVar(&name, "name", "imported", "`name` of the topology")
	cmd.Flags().BoolVar(&replace, "replace", false, "overwrite an existing file")
	cmd.Flags().BoolVar(&detailed, "detailed-exitcode", false, "exit with 2 if the plan is not empty")
	cmd.Flags().BoolVar(&with.Tasks, "tasks", false, "add pools for Stalwart's background tasks: housekeeping, indexing and push")
	cmd.Flags().StringSliceVar(&with.Domains, "domain", nil, "`domain` of your senders; Roster then tests SPF for each node with smtp-outbound")
	cmd.Flags().DurationVar(&with.DrainIdle, "drain-idle", 0, "let a drain end sessions of imap, jmap and managesieve that were idle for this `duration`")
	cmd.Flags().BoolVar(&with.RebalanceSessions, "rebalance-sessions", false,
		"let Roster end idle sessions of imap and managesieve on busy nodes, so that their clients move to other nodes; --drain-idle then has the default 30s")
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		if path == "" && sh.format != view.AsTable {
			return exit.Usagef("-o %s prints the plan, not the topology\n  fix: add -f FILE for the topology", sh.format)
		}
		inRange := with.DrainIdle >= time.Second && with.DrainIdle <= 24*time.Hour
		if cmd.Flags().Changed("drain-idle") && !inRange {
			return exit.Usagef("--drain-idle must be a duration from 1s to 24h, such as 30s")
		}
		if err := mayCreate(path, replace); err != nil {
			return err
		}
		made, err := sh.draft(ctx, link, name, with)
		if err != nil {
			return err
		}
		called := cmp.Or(path, name)
		planned, err := call(ctx, sh, v1.NewTopologyServiceClient(link).PlanTopology, &v1.PlanTopologyRequest{Source: made, FileName: called})
		if err != nil {
			return fmt.Errorf("plan what was drafted: %w", err)
		}
		if plan := planned.GetPlan(); plan != nil {
			plan.Waves = slices.DeleteFunc(plan.GetWaves(), onlyNamesPools)
		}
		err = sh.writeDraft(path, replace, made, planned)
		return exitIfChanged(err, detailed && !isEmpty(planned.GetPlan()))
	})
}

// draft reads what the nodes serve, and creates a matching topology.
func (sh *shell) draft(ctx context.Context, link *connect.Link, name string, with draft.Options) ([]byte, error) {
	s, err := sh.status(ctx, link, false)
	if err != nil {
		return nil, err
	}
	response, err := list(ctx, sh, v1.NewNodeServiceClient(link).ListNodes, &v1.ListNodesRequest{})
	if err != nil {
		return nil, err
	}
	for _, n := range response.GetNodes() {
		if s.GetTopology() != nil && n.GetMode() != v1.AgentMode_AGENT_MODE_OBSERVE {
			return nil, fmt.Errorf("the cluster has topology %s, and Roster manages %s; an imported topology would take away the slot of that node\n"+
				"  fix: add pools for the new nodes to the file that `roster topology get` prints, with their ids under `nodes:`", s.GetTopology().GetName(), n.GetId())
		}
	}
	made, err := with.From(name, s, response.GetNodes())
	if errors.Is(err, draft.ErrNothing) {
		return nil, fmt.Errorf("%w: there is nothing to import\n  fix: write `mode: observe` into an agent's config; `roster node list` shows which agents observe", err)
	}
	for _, warning := range with.Warnings(response.GetNodes()) {
		say(sh.noteStream(), "Warning: %s.", warning)
	}
	return made, err
}

// mayCreate returns an error if the file exists, unless replace is true.
func mayCreate(path string, replace bool) error {
	if path == "" || replace {
		return nil
	}
	switch _, err := os.Stat(path); {
	case err == nil:
		return fmt.Errorf("%s exists already, and was not changed\n  fix: name another file, or add --replace", path)
	case !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("write the topology: %w", err)
	}
	return nil
}

// writeDraft writes the file and prints its plan.
func (sh *shell) writeDraft(path string, replace bool, source []byte, planned *v1.PlanTopologyResponse) error {
	people := sh.err
	if path == "" {
		if _, err := sh.out.Write(source); err != nil {
			return fmt.Errorf("write the topology: %w", err)
		}
	} else {
		if err := mayCreate(path, replace); err != nil {
			return err
		}
		if err := atomicfile.Write(path, source, 0o644); err != nil {
			return fmt.Errorf("write the topology: %w", err)
		}
		people = sh.messageStream()
		fmt.Fprintf(people, "%s is written.\n", path)
	}
	if sh.format != view.AsTable {
		return sh.print(planned, nil)
	}
	verdict := "Its plan is not empty: look before you apply it.\n\n" + view.Plan(lookOf(people), planned, false)
	if isEmpty(planned.GetPlan()) {
		verdict = "Its plan is empty: to apply it starts, stops and moves nothing.\n"
	} else if changesOnlyTasks(source, planned.GetPlan()) {
		verdict = "Its plan changes only which nodes run background tasks and push, once they are activated.\n"
	}
	_, err := io.WriteString(people, verdict)
	if path != "" {
		sh.printNext("Next:", "roster topology apply -f "+shellWord(path))
	}
	return err
}

// changesOnlyTasks reports whether a plan concerns only the services of a draft's shared pools.
func changesOnlyTasks(source []byte, plan *v1.Plan) bool {
	drafted, _ := topology.Parse("draft", source) // a member has read it
	shared := &v1.Topology{Pools: slice.Filter(drafted.GetPools(), (*v1.Pool).GetShared)}
	tasks := topology.Placed(shared)
	for _, w := range plan.GetWaves() {
		changes := slices.Concat(w.GetMoves(), slice.Filter(w.GetPoolChanges(), (*v1.Move).GetStandIn))
		if slices.ContainsFunc(changes, func(m *v1.Move) bool { return !slices.Contains(tasks, m.GetService()) }) {
			return false
		}
	}
	return len(tasks) > 0 && len(plan.GetNeeds()) == 0 // a shortage that outlasts the activation needs consent
}

// isEmpty reports whether a plan changes nothing.
func isEmpty(plan *v1.Plan) bool { return len(plan.GetWaves()) == 0 && len(plan.GetShortages()) == 0 }

// onlyNamesPools reports whether a wave just replaces the names that members gave the pools of observing nodes.
func onlyNamesPools(w *v1.Wave) bool {
	return len(w.GetMoves()) == 0 && !slices.ContainsFunc(w.GetPoolChanges(), (*v1.Move).GetStandIn)
}
