package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/cmd/internal/view"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

func newQueue(sh *shell) *cobra.Command {
	return group("queue", "Show and move the mail queues of nodes",
		"A queue on a node's own disk must be empty before the host is removed.\nYou do not need to move a queue that is in a shared store.",
		newQueueList(sh), newQueueMove(sh))
}

func newQueueList(sh *shell) *cobra.Command {
	request := &v1.ListNodesRequest{}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the queues that are on the disks of nodes",
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewNodeServiceClient(link).ListNodes, request)
		if err == nil {
			response.Nodes = slices.DeleteFunc(response.Nodes, func(n *v1.Node) bool { return len(view.QueueDaemons(n)) == 0 })
		}
		return show(sh, response, err, view.Queues, response.GetNodes())
	})
}

// queueMoveTimeout is how long `queue move` waits by default.
const queueMoveTimeout = time.Hour

func newQueueMove(sh *shell) *cobra.Command {
	var write writeFlags
	var cancel bool
	request := &v1.MoveQueueRequest{}
	cmd := &cobra.Command{
		Use:   "move NODE --to NODE",
		Short: "Hand the queue of a drained node to another node",
		Long: `Move the queued mail of a drained node to another node, the target. Use this command if a drain
waits for mail that the node cannot deliver. The target must be ready for smtp-outbound.

A message moves only if the target would send it in the same way: to the same recipients, by
the same transport, and with the same or better TLS. Other messages stay on the drained node.
The command then names them, and exits with 1. The messages go to TCP port 7425 of the target.
A target without Postfix cannot compare them, and needs both --allow-other flags.

Messages that are on hold move too, and stay on hold on the target.

The command waits until the move has ended. If you press Ctrl-C, the move continues. To see its
progress, run the same command again.`,
		Example:           "  roster queue move mail-3 --to mail-1",
		Args:              arguments(1, 1),
		ValidArgsFunction: sh.complete(nodeIDs),
	}
	cmd.Flags().StringVar(&request.To, "to", "", "the `node` that gets the messages")
	cmd.Flags().StringVar(&request.Daemon, "daemon", "", "the `name` of the daemon, if several daemons of the node have messages")
	cmd.Flags().BoolVar(&request.KeepHeld, "keep-held", false, "leave held messages on the node")
	cmd.Flags().BoolVar(&request.ReleaseHeld, "release-held", false, "end the hold of the messages that move, so that the target delivers them")
	cmd.Flags().BoolVar(&request.AllowOtherTls, "allow-other-tls", false,
		"also move messages for which the target has other TLS settings; it may send them with weaker TLS, or fail to send them")
	cmd.Flags().BoolVar(&request.AllowOtherTransport, "allow-other-transport", false,
		"also move messages that the target sends to another next hop or with other settings; they may bounce")
	cmd.Flags().BoolVar(&cancel, "cancel", false, "end the running move; the messages that are left stay on the node")
	exclude(cmd, "cancel", "to")
	exclude(cmd, "keep-held", "release-held")
	checkFirst(cmd, func() error {
		if request.GetTo() == "" && !cancel {
			return exit.Usagef("the target is missing; fix: add --to NODE")
		}
		return nil
	})
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		if cancel {
			response, err := call(ctx, sh, v1.NewQueueServiceClient(link).CancelQueueMove, &v1.CancelQueueMoveRequest{RequestId: write.id(link), Id: args[0]})
			return write.printResult(sh, err, response, "The move is cancelled. The messages that are left stay on %s.", args[0])
		}
		request.RequestId, request.Id = write.id(link), args[0]
		if _, err := call(ctx, sh, v1.NewQueueServiceClient(link).MoveQueue, request); err != nil {
			return write.outcome(err)
		}
		node, err := waitOnScreen(ctx, sh, queueMoveTimeout, args[0]+": ", func(ctx context.Context, progress follow.Progress) (*v1.Node, error) {
			return follow.QueueMoved(ctx, args[0], func(ctx context.Context) (*v1.Node, *v1.Status, error) {
				response, err := call(ctx, sh, v1.NewNodeServiceClient(link).GetNode, &v1.GetNodeRequest{Id: args[0]})
				if err != nil {
					return nil, nil, err
				}
				s, err := sh.status(ctx, link, false)
				return response.GetNode(), s, err
			}, progress)
		})
		if err != nil {
			return err
		}
		if err = sh.printQueueMove(node); err != nil && lostConsent(request, node.GetQueueMove()) {
			return fmt.Errorf("%w\n  The member that answered is too old for --allow-other-tls and --allow-other-transport; fix: upgrade the members", err)
		}
		return err
	})
}

// lostConsent reports whether a member has dropped a flag that it does not know.
func lostConsent(request *v1.MoveQueueRequest, move *v1.QueueMove) bool {
	lostTLS := request.GetAllowOtherTls() && !move.GetAllowOtherTls()
	lostTransport := request.GetAllowOtherTransport() && !move.GetAllowOtherTransport()
	return lostTLS || lostTransport
}

// printQueueMove prints how a move has ended. It returns an error unless the move is done.
func (sh *shell) printQueueMove(node *v1.Node) error {
	move := node.GetQueueMove()
	if err := sh.printData(move); err != nil {
		return err
	}
	if move.GetProgress().GetState() != v1.QueueMoveState_QUEUE_MOVE_STATE_DONE {
		return fmt.Errorf("%s: %s", node.GetId(), strings.Join(view.QueueMoveLines(node), "\n  "))
	}
	sh.printProse("%s: %s.", node.GetId(), view.QueueMove(node))
	if released := move.GetProgress().GetReleased(); released > 0 {
		sh.printLine("This includes %s, which %s does not hold.", english.Count(released, "held message"), move.GetTo())
	}
	if held := move.GetProgress().GetHeld(); held > 0 {
		sh.printLine("This includes %s, which %s holds too.", english.Count(held, "held message"), move.GetTo())
	}
	if move.GetToDaemon() == "" && move.GetProgress().GetTotal() > 0 {
		sh.printLine("%s got them at its SMTP port, and applies its aliases and filters as for new mail.", move.GetTo())
	}
	if move.GetKeepHeld() {
		sh.printLine("Held messages stay on %s.", node.GetId())
	}
	return nil
}
