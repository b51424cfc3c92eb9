package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newEndpoint(sh *shell) *cobra.Command {
	return group("endpoint", "Show the addresses of services, and write configs for them", "",
		newEndpointList(sh), newEndpointRender(sh), newEndpointEnable(sh), newEndpointForget(sh))
}

func newEndpointForget(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "forget NAME",
		Short: "Stop expecting reports from a balancer that no longer exists",
		Long: `Stop expecting reports from a balancer that no longer exists. Until you do, "roster status"
warns that the balancer does not report. NAME is the name in that warning.

If the balancer has joined with the token of a balancer, the nodes no longer trust it. It then
needs a new token to pass clients on.`,
		Example: "  roster endpoint forget lb-2",
		Args:    arguments(1, 1),
	}
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewBackendServiceClient(link).ForgetRenderer, &v1.ForgetRendererRequest{RequestId: write.id(link), Name: args[0]})
		return write.printResult(sh, err, response, "Status no longer names %s, unless it reports again.", args[0])
	})
}

func newEndpointList(sh *shell) *cobra.Command {
	request := &v1.ListEndpointsRequest{}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the addresses and the state of each service",
	}
	cmd.Flags().StringVar(&request.Service, "service", "", "only this `service`")
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewEndpointServiceClient(link).ListEndpoints, request)
		if err == nil && request.GetService() != "" && len(response.GetEndpoints()) == 0 {
			err = sh.checkService(ctx, link, request.GetService())
		}
		var silent map[string]*v1.Node
		if err == nil && sh.format == view.AsTable {
			silent, err = sh.silentNodes(ctx, link, response.GetEndpoints(), request.GetStale())
		}
		return show(sh, response, err, func(look view.Look, endpoints []*v1.Endpoint) string { return view.Endpoints(look, endpoints, silent) }, response.GetEndpoints())
	})
}

// silentNodes returns the nodes with endpoints whose state is unknown, by id.
func (sh *shell) silentNodes(ctx context.Context, link *connect.Link, endpoints []*v1.Endpoint, stale bool) (map[string]*v1.Node, error) {
	if !slices.ContainsFunc(endpoints, func(e *v1.Endpoint) bool { return e.GetState() == v1.EndpointState_ENDPOINT_STATE_UNKNOWN }) {
		return nil, nil
	}
	response, err := list(ctx, sh, v1.NewNodeServiceClient(link).ListNodes, &v1.ListNodesRequest{Stale: stale})
	silent := map[string]*v1.Node{}
	for _, n := range response.GetNodes() {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
			silent[n.GetId()] = n
		}
	}
	return silent, err
}
