package main

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/fsm/location"
	"roster/fsm/placement"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// completionTimeout is the timeout of completions. It is short, so that an
// unreachable cluster does not block the shell.
const completionTimeout = 2 * time.Second

// candidates gets the possible values of an argument from the cluster.
type candidates func(context.Context, *connect.Link) ([]string, error)

// complete returns the completion of a command's first argument. If the cluster does not
// answer, it offers nothing.
func (sh *shell) complete(read candidates) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		if err := sh.connect.FromEnvironment(cmd.Flags()); err != nil {
			return nil, cobra.ShellCompDirectiveError
		}
		link, err := sh.connect.Open()
		if err != nil {
			return nil, cobra.ShellCompDirectiveError
		}
		defer link.Close()
		ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
		defer cancel()
		all, err := read(ctx, link)
		if err != nil {
			return nil, cobra.ShellCompDirectiveError
		}
		fit := slices.DeleteFunc(all, func(value string) bool { return !strings.HasPrefix(value, typed) })
		slices.SortFunc(fit, placement.Compare)
		return fit, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
	}
}

// completeNodes completes arguments of commands that accept several nodes.
func (sh *shell) completeNodes(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	ids, directive := sh.complete(nodeIDs)(cmd, nil, typed)
	return slices.DeleteFunc(ids, func(id string) bool { return slices.Contains(args, id) }), directive
}

// completeFail completes the last loss of a comma-separated list.
func (sh *shell) completeFail(cmd *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	last := strings.LastIndexByte(typed, ',') + 1
	fit, directive := sh.complete(lossNames)(cmd, nil, typed[last:])
	for i := range fit {
		fit[i] = typed[:last] + fit[i]
	}
	return fit, directive | cobra.ShellCompDirectiveNoSpace
}

// lossNames returns the nodes, zones, regions and members of the cluster.
func lossNames(ctx context.Context, link *connect.Link) ([]string, error) {
	response, err := v1.NewNodeServiceClient(link).ListNodes(ctx, &v1.ListNodesRequest{Stale: true})
	if err != nil {
		return nil, err
	}
	names := slice.Map(response.GetNodes(), (*v1.Node).GetId)
	for place, name := range location.Names(response.GetNodes()) {
		names = append(names, place.Kind()+":"+name)
	}
	members, err := memberNames(ctx, link)
	for _, member := range members {
		names = append(names, "member:"+member)
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

func nodeIDs(ctx context.Context, link *connect.Link) ([]string, error) {
	response, err := v1.NewNodeServiceClient(link).ListNodes(ctx, &v1.ListNodesRequest{Stale: true})
	return slice.Map(response.GetNodes(), (*v1.Node).GetId), err
}

func freezeIDs(ctx context.Context, link *connect.Link) ([]string, error) {
	response, err := v1.NewFreezeServiceClient(link).ListFreezes(ctx, &v1.ListFreezesRequest{Stale: true})
	return slice.Map(response.GetFreezes(), (*v1.Freeze).GetId), err
}

func planIDs(ctx context.Context, link *connect.Link) ([]string, error) {
	response, err := v1.NewPlanServiceClient(link).ListPlans(ctx, &v1.ListPlansRequest{Stale: true})
	return slice.Map(response.GetPlans(), (*v1.ProposedPlan).GetId), err
}

func memberNames(ctx context.Context, link *connect.Link) ([]string, error) {
	response, err := v1.NewClusterServiceClient(link).ListMembers(ctx, &v1.ListMembersRequest{Stale: true})
	return slice.Map(response.GetMembers(), (*v1.Member).GetName), err
}
