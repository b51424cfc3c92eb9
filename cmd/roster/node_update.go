package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

func newNodeUpdate(sh *shell) *cobra.Command {
	var write nodeWrite
	var region, zone string
	var capacity uint32
	var labels, remove []string
	cmd := &cobra.Command{
		Use:   "update NODE",
		Short: "Set the region, zone, labels or capacity of a node",
		Long: `Set the region, zone, labels or capacity of a node. These values have priority over those in
the config of the node's agent. "roster node get" shows both.

To use a value of the agent's config again, give --region "", --zone "" or --capacity 0.`,
		Example: "  roster node update node-3 --zone a2 --label egress=yes --remove-label old",
	}
	cmd.Flags().StringVar(&region, "region", "", "`region` of the node")
	cmd.Flags().StringVar(&zone, "zone", "", "`zone` of the node")
	cmd.Flags().Uint32Var(&capacity, "capacity", 0, "`capacity` of the node: 100 is a usual node, and 200 can carry twice its load")
	cmd.Flags().StringSliceVar(&labels, "label", nil, "set the label `key=value`; separate several with commas")
	cmd.Flags().StringSliceVar(&remove, "remove-label", nil, "remove the label with this `key`, if an operator has set it; separate several with commas")
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		if len(givenFlags(cmd, "region", "zone", "capacity", "label", "remove-label")) == 0 {
			return exit.Usagef("nothing to set: name --region, --zone, --capacity, --label or --remove-label")
		}
		set, err := parseLabels(labels, remove)
		if err != nil {
			return err
		}
		request := &v1.UpdateNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(),
			SetLabels: set, RemoveLabels: remove,
		}
		if cmd.Flags().Changed("region") {
			request.Region = &region
		}
		if cmd.Flags().Changed("zone") {
			request.Zone = &zone
		}
		if cmd.Flags().Changed("capacity") {
			request.Capacity = &capacity
		}
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).UpdateNode, request)
		if err != nil {
			return write.outcome(err)
		}
		done := args[0] + " is updated."
		if back := resetFields(request); len(back) > 0 {
			done += fmt.Sprintf("\nThe operator's %s %s removed. The agent's config applies again.", english.And(back), english.Form(len(back), "was", "were"))
		}
		return sh.printResult(response, "%s", done)
	})
}

// resetFields returns the names of the values that an update resets to the
// agent's claims.
func resetFields(request *v1.UpdateNodeRequest) (back []string) {
	if request.Region != nil && request.GetRegion() == "" {
		back = append(back, "region")
	}
	if request.Zone != nil && request.GetZone() == "" {
		back = append(back, "zone")
	}
	if request.Capacity != nil && request.GetCapacity() == 0 {
		back = append(back, "capacity")
	}
	return back
}

// parseLabels parses key=value pairs. Each key may appear only once.
func parseLabels(set, remove []string) (map[string]string, error) {
	labels := map[string]string{}
	var faults []error
	for _, text := range set {
		key, value, ok := strings.Cut(text, "=")
		switch _, twice := labels[key]; {
		case !ok || key == "":
			faults = append(faults, exit.Usagef("label %q is not key=value", text))
		case twice:
			faults = append(faults, exit.Usagef("label %q is set twice", key))
		}
		labels[key] = value
	}
	for _, key := range remove {
		if _, both := labels[key]; both {
			faults = append(faults, exit.Usagef("label %q is both set and removed", key))
		}
	}
	return labels, errors.Join(faults...)
}
