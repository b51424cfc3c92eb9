package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/output"
	"roster/cmd/internal/view"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// nodeWrite has the flags of all commands that change a node.
type nodeWrite struct {
	writeFlags
	expected expected
}

func (n *nodeWrite) addTo(cmd *cobra.Command) {
	n.writeFlags.addTo(cmd)
	n.expected.addTo(cmd, "expected-generation", "fail if the node's assignments have changed since this `generation`, which \"roster node get\" shows")
}

// verb completes a command that changes one node.
func (n *nodeWrite) verb(sh *shell, cmd *cobra.Command, do func(ctx context.Context, link *connect.Link, args []string) error) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction = arguments(1, 1), sh.complete(nodeIDs)
	n.addTo(cmd)
	cmd.RunE = sh.linked(do)
	return cmd
}

// told prints the answer to a write: a sentence for the table format, or else
// the response.
func (sh *shell) told(response proto.Message, format string, a ...any) error {
	return sh.printPlain(response, func(view.Look) string { return fmt.Sprintf(format+"\n", a...) })
}

func newNodeCordon(sh *shell) *cobra.Command {
	var write nodeWrite
	var reason string
	cmd := &cobra.Command{
		Use:     "cordon NODE",
		Short:   "Stop placing new services on a node",
		Long:    "Stop placing new services on a node. The node keeps its slots and its services.",
		Example: `  roster node cordon mail-3 --reason "disk is slow"`,
	}
	addReasonFlag(cmd, &reason)
	return write.verb(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).CordonNode, &v1.CordonNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(), Reason: reason,
		})
		return write.told(sh, err, response, "%s is cordoned. It keeps its services and gets no new ones.", args[0])
	})
}

func newNodeUncordon(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:   "uncordon NODE",
		Short: "Allow new services on a cordoned node again",
	}
	return write.verb(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).UncordonNode, &v1.UncordonNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(),
		})
		return write.told(sh, err, response, "%s is no longer cordoned.", args[0])
	})
}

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
	cmd.Flags().Uint32Var(&capacity, "capacity", 0, "relative `capacity` of the node; 100 is usual")
	cmd.Flags().StringSliceVar(&labels, "label", nil, "set the label `key=value`; separate several with commas")
	cmd.Flags().StringSliceVar(&remove, "remove-label", nil, "remove the label with this `key`, if an operator has set it; separate several with commas")
	return write.verb(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		if len(givenFlags(cmd, "region", "zone", "capacity", "label", "remove-label")) == 0 {
			return errors.New("nothing to set: name --region, --zone, --capacity, --label or --remove-label")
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
		if back := takenBack(request); len(back) > 0 {
			done += fmt.Sprintf("\nThe operator's %s %s removed. The agent's config applies again.", english.And(back), english.Form(len(back), "was", "were"))
		}
		return sh.told(response, "%s", done)
	})
}

// takenBack returns the names of the values that an update resets to the
// agent's claims.
func takenBack(request *v1.UpdateNodeRequest) (back []string) {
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
			faults = append(faults, fmt.Errorf("label %q is not key=value", text))
		case twice:
			faults = append(faults, fmt.Errorf("label %q is set twice", key))
		}
		labels[key] = value
	}
	for _, key := range remove {
		if _, both := labels[key]; both {
			faults = append(faults, fmt.Errorf("label %q is both set and removed", key))
		}
	}
	return labels, errors.Join(faults...)
}

func newNodeRemove(sh *shell) *cobra.Command {
	var write nodeWrite
	var force bool
	cmd := &cobra.Command{
		Use:   "remove NODE",
		Short: "Remove a node from the cluster",
		Long: `Remove a node from the cluster. It must be down and have no assignments, unless you add
--force. Services that still run on its host continue to run.

With --force, services can fall below their floors, because the node no longer counts. The
command shows these effects.

The node's agent cannot connect again. To add the host again, move the agent's data folder
away, and run "roster agent join" with a new token.`,
	}
	cmd.Flags().BoolVar(&force, "force", false, "remove the node even if it is up or has assignments")
	write.addYesTo(cmd)
	return write.verb(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		var cost []string
		if force {
			cost = sh.costOfRemoval(ctx, link, args[0])
		}
		if !write.yes {
			if _, err := call(ctx, sh, v1.NewNodeServiceClient(link).GetNode, &v1.GetNodeRequest{Id: args[0]}); err != nil {
				return err
			}
			for _, sentence := range cost {
				sh.say("%s", sentence)
			}
		}
		if err := write.confirm(ctx, sh, fmt.Sprintf("Remove node %s permanently?", args[0]), "fix: add --yes to remove it without a question"); err != nil {
			return err
		}
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).RemoveNode, &v1.RemoveNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(), Force: force,
		})
		if err != nil {
			return write.outcome(err)
		}
		if sh.format != output.Table {
			for _, sentence := range cost {
				sh.say("%s", sentence)
			}
			cost = nil
		}
		return sh.told(response, "%s", strings.Join(append([]string{args[0] + " is removed. Its services continue to run."}, cost...), "\n"))
	})
}
