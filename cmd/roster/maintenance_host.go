package main

import (
	"context"
	"fmt"
	"slices"

	"roster/agent/host/procfs"
	"roster/cmd/internal/connect"
	v1 "roster/proto/roster/v1"
)

// refuseOwnReboot returns an error if one of the nodes runs on this host. Its reboot would end this command, and
// leave the node drained.
func (sh *shell) refuseOwnReboot(ctx context.Context, link *connect.Link, ids []string) error {
	response, err := list(ctx, sh, v1.NewNodeServiceClient(link).ListNodes, &v1.ListNodesRequest{})
	if err != nil {
		return err
	}
	for _, n := range response.GetNodes() {
		isThisHost := n.GetBootId() != "" && n.GetBootId() == procfs.BootID()
		if isThisHost && slices.Contains(ids, n.GetId()) {
			return fmt.Errorf("%s runs on this host, so its reboot would end this command; nothing was changed\n  "+
				"fix: run the command on another machine, or start the maintenance with --nodes and without %[1]s", n.GetId())
		}
	}
	return nil
}
