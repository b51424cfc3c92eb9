package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/terminal"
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
		Long: `Show which failures the cluster survives. The command looks at the failure of each node,
each pair of nodes, each zone and each region, and of one or more members. It shows how many
nodes would be ready for each service: immediately after the failure, and after other nodes
have taken over.

A failure is "fatal at once" if a service then has no ready node. It is "fatal" if a service
stays below its floor after other nodes have taken over. The answer has a fix for such a
failure if Roster found one. The command changes nothing.` + offlineHelp,
		Example: `  roster survive
  roster survive --nodes nodes.yaml -f mail.yaml -o json
  roster survive -f new.yaml --no-pairs --detailed-exitcode`,
	}
	input.addTo(cmd, otherTopologyUsage)
	cmd.Flags().BoolVar(&request.WithoutPairs, "no-pairs", false, "do not list pairs of nodes; a promise of the topology about two nodes is still checked")
	cmd.Flags().BoolVar(&detailed, "detailed-exitcode", false, "exit with 2 if the cluster would not survive a failure that is listed under \"survives\" in the topology")
	addStaleFlag(cmd, &request.Stale)

	live := func(ctx context.Context, link *connect.Link, name string, source []byte) (*v1.SurviveResponse, error) {
		request.FileName, request.Source = name, source
		return callLong(ctx, sh, v1.NewWhatIfServiceClient(link).Survive, request)
	}
	simulated := func(before *simulatedCluster) (*v1.SurviveResponse, error) {
		ctx := cmd.Context()
		c, err := before.settled()
		if err != nil {
			return nil, err
		}
		progress, done := sh.lossProgress()
		defer done()
		response := c.Survive(whatif.SurviveOptions{
			Pairs: !request.GetWithoutPairs(), Progress: progress, Stop: func() bool { return ctx.Err() != nil },
		})
		return response, ctx.Err()
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		response, err := queryOrSimulate(sh, cmd, &input, live, simulated)
		if err != nil {
			return explainUnsupported(err)
		}
		if err := sh.print(response, func(look view.Look) string { return view.Survive(look, response) }); err != nil {
			return err
		}
		if detailed && len(response.GetUnkept()) > 0 {
			return exit.Quiet(exit.Changes)
		}
		return nil
	}
	return cmd
}

// lossProgress returns functions that show and remove a progress line. They do
// nothing if stderr is not a terminal.
func (sh *shell) lossProgress() (update func(done, all int), end func()) {
	if !terminal.Is(sh.err) {
		return nil, func() {}
	}
	var last time.Time
	update = func(done, all int) {
		if now := time.Now(); now.Sub(last) > 100*time.Millisecond {
			last = now
			fmt.Fprintf(sh.err, "\r\x1b[K%d of %d losses looked at", done, all)
		}
	}
	return update, func() {
		if !last.IsZero() {
			fmt.Fprint(sh.err, "\r\x1b[K")
		}
	}
}
