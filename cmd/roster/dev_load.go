package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/dev"
	"roster/cmd/internal/exit"
	"roster/internal/load/metric"
	v1 "roster/proto/roster/v1"
)

// maxDevLoad is the largest simulated load.
const maxDevLoad = 1e12

func newDevLoad(sh *shell) *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   "load SERVICE TOTAL",
		Short: "Set the simulated load of a service in `roster dev`",
		Long: `Set the simulated load of a service in "roster dev". Use it to watch pools grow and shrink, for
example after "roster dev --model elastic". Only pools with the key "scale" change their size.

TOTAL is the load of the whole service, such as its number of sessions. It is divided evenly
among the ready nodes, and stays until you set another total.

The load is not divided at once if the service had "rebalance_sessions" in the topology when
the cluster started. Its sessions then stay on their nodes, as real sessions do, and Roster
needs some minutes to spread them evenly.`,
		Example: "  roster dev load imap 9000\n  roster dev load smtp 80\n  roster dev load imap 0",
		Args:    arguments(2, 2),
		RunE: sh.withLink(func(ctx context.Context, link *connect.Link, args []string) error {
			total, err := strconv.ParseFloat(args[1], 64)
			if err != nil || !(total >= 0 && total <= maxDevLoad) {
				return exit.Usagef("%q is not a load\n  fix: write a number such as 9000", args[1])
			}
			if message, fix := metric.Check(name); name != "" && !slices.Contains(metric.Builtin(), name) && message != "" {
				return exit.Usagef("%s\n  fix: %s", message, fix)
			}
			top, err := call(ctx, sh, v1.NewTopologyServiceClient(link).GetTopology, &v1.GetTopologyRequest{})
			if err != nil {
				return err
			}
			pool := scaledPool(top.GetEffective(), args[0], name)
			name = cmp.Or(name, pool.GetScale().GetMetric(), metric.Sessions)
			ctx, cancel := sh.connect.Long(ctx, time.Minute)
			defer cancel()
			if err := dev.SetLoad(ctx, metric.Service(args[0], name), name, total, sh.connect.Members, sh.connect.ClusterID); err != nil {
				return err
			}
			if pool == nil {
				fmt.Fprintf(sh.err, "No pool follows %s of %s. `roster top` shows the load.\n", name, args[0])
			} else {
				fmt.Fprintf(sh.err, "Pool %s follows this load. Watch it with `roster top`.\n", pool.GetName())
			}
			return nil
		}),
	}
	cmd.Flags().StringVar(&name, "metric", "", "`name` of the metric that TOTAL sets (default: the metric in the pool's \"scale\", or else sessions)")
	return cmd
}

// scaledPool returns the first pool that follows a service, and a metric unless that is empty. It may return nil.
func scaledPool(top *v1.Topology, service, name string) *v1.Pool {
	for _, pool := range top.GetPools() {
		follows := pool.GetScale().GetMetric()
		if follows != "" && follows == cmp.Or(name, follows) && slices.Contains(pool.GetServices(), metric.Service(service, follows)) {
			return pool
		}
	}
	return nil
}
