package main

import (
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/screen"
	"roster/cmd/internal/view"
	"roster/fsm/whatif"
	v1 "roster/proto/roster/v1"
)

func newSurvive(sh *shell) *cobra.Command {
	var input offlineFlags
	var detailed bool
	request := &v1.SurviveRequest{}
	cmd := &cobra.Command{
		Use:   "survive [-f FILE] [--nodes FILE]",
		Short: "Show which failures the cluster survives",
		Long: `Show which failures the cluster survives. The command changes nothing. It simulates the loss of
each node, each pair of nodes, each zone, each region, and of one or more members.

The answer counts two kinds of bad results:

- "Out until failover": a service has no ready node until another node has started it. In JSON,
  this is fatal_at_once.
- "Stays broken": a service stays below its floor, even after other nodes have taken over. In
  JSON, this is fatal.

For these failures, the answer shows how many nodes would be ready. It also suggests a fix if
Roster finds one.` + offlineHelp,
		Example: `  roster survive
  roster survive --nodes nodes.yaml -f mail.yaml -o json
  roster survive -f new.yaml --no-pairs --detailed-exitcode`,
	}
	input.addTo(cmd, otherTopologyUsage)
	cmd.Flags().BoolVar(&request.WithoutPairs, "no-pairs", false, "do not list the failures of two nodes; the command still checks them if \"survives\" in the topology asks for that")
	cmd.Flags().BoolVar(&detailed, "detailed-exitcode", false, "exit with 2 if the cluster would not survive a failure that is listed under \"survives\" in the topology")
	addStaleFlag(cmd, &request.Stale)

	live := func(ctx context.Context, link *connect.Link, name string, source []byte) (*v1.SurviveResponse, error) {
		request.FileName, request.Source = name, source
		progress := screen.StartProgress(sh.err, "waiting for a member to simulate the losses")
		defer progress.Close()
		return callLong(ctx, sh, v1.NewWhatIfServiceClient(link).Survive, request)
	}
	simulated := func(before *simulatedCluster) (*v1.SurviveResponse, error) {
		ctx := cmd.Context()
		progress := screen.StartProgress(sh.err, "placing the services")
		defer progress.Close()
		defer debug.SetGCPercent(debug.SetGCPercent(400)) // simulations make much short-lived garbage
		c, err := before.settled()
		if err != nil {
			return nil, err
		}
		response := c.Survive(whatif.SurviveOptions{
			Pairs: !request.GetWithoutPairs(), Stop: func() bool { return ctx.Err() != nil },
			Each: func(losses int, examine func(int)) { examineLosses(ctx, losses, examine, progress) },
		})
		return response, ctx.Err()
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		response, err := queryOrSimulate(sh, cmd, &input, live, simulated)
		err = show(sh, response, err, view.Survive, response)
		return exitIfChanged(err, detailed && len(response.GetUnkept()) > 0)
	}
	return cmd
}

// examineLosses examines losses on all processors, until ctx ends.
func examineLosses(ctx context.Context, losses int, examine func(int), progress *screen.Progress) {
	var begun, done atomic.Int64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := int(begun.Add(1)); i <= losses && ctx.Err() == nil; i = int(begun.Add(1)) {
				progress.Set(fmt.Sprintf("%d of %d losses looked at", done.Load(), losses))
				examine(i - 1)
				done.Add(1)
			}
		})
	}
	workers.Wait()
	progress.Set("searching for fixes")
}
