package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

func newExplain(sh *shell) *cobra.Command {
	var input offlineFlags
	request := &v1.ExplainRequest{}
	cmd := &cobra.Command{
		Use:   "explain {SERVICE NODE | POOL | user NAME}",
		Short: "Explain why a service is on a node, the size of a pool, or where a user is",
		Long: `Explain a decision of Roster. You can ask three questions:

- SERVICE NODE: why does this node run the service, or why not? The answer names the pool that
  needs the service there, and says why Roster chose the node. It also says why the node is not
  in the other pools that have this service.
- POOL: why does this pool have its number of nodes, and what keeps it from growing?
- user NAME: which node opens the mailbox of this Dovecot user? This is only for pools with the
  key "users". See docs/mail-servers/dovecot/users.md.

If some nodes have much more load than others, the answer for a service or a pool also says
what Roster does about that.` + offlineHelp,
		Example: `  roster explain imap node-3
  roster explain mailbox
  roster explain user ann@example.org
  roster explain webdav node-9 --nodes nodes.yaml -f mail.yaml`,
		Args: arguments(1, 2),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			switch len(args) {
			case 0:
				return topology.AllServices(), cobra.ShellCompDirectiveNoFileComp
			case 1:
				return sh.complete(nodeIDs)(cmd, nil, typed)
			default:
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
		},
	}
	input.addTo(cmd, otherTopologyUsage)
	addStaleFlag(cmd, &request.Stale)

	live := func(ctx context.Context, link *connect.Link, name string, source []byte) (*v1.ExplainResponse, error) {
		request.FileName, request.Source = name, source
		return call(ctx, sh, v1.NewWhatIfServiceClient(link).Explain, request)
	}
	simulated := func(before *simulatedCluster) (*v1.ExplainResponse, error) {
		c, err := before.settled()
		if err != nil {
			return nil, err
		}
		return c.Answer(request)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 1 {
			request.Pool = args[0]
		} else {
			request.Service, request.Node = args[0], args[1]
		}
		response, err := queryOrSimulate(sh, cmd, &input, live, simulated)
		// A topology may have a service with the name "user".
		if code := status.Code(err); request.GetService() == "user" && !input.enabled(cmd) && (code == codes.NotFound || code == codes.InvalidArgument) {
			return sh.withLink(explainUser(sh, request.GetStale()))(cmd, args)
		}
		if err != nil && request.GetPool() != "" && !input.enabled(cmd) {
			err = sh.explainIfNode(cmd.Context(), err, request.GetPool())
		}
		if err != nil {
			return err
		}
		return sh.print(response, func(look view.Look) string {
			return view.Explain(look, request.GetService(), request.GetNode(), response)
		})
	}
	return cmd
}

// explainIfNode adds the right commands to the error of `roster explain NODE`. It returns other errors unchanged.
func (sh *shell) explainIfNode(ctx context.Context, refusal error, id string) error {
	if code := status.Code(refusal); code != codes.NotFound && code != codes.InvalidArgument {
		return refusal
	}
	link, err := sh.connect.Open()
	if err != nil {
		return refusal
	}
	defer link.Close()
	response, err := call(ctx, sh, v1.NewNodeServiceClient(link).GetNode, &v1.GetNodeRequest{Id: id, Stale: true})
	if err != nil {
		return refusal
	}
	service := "SERVICE"
	if assigned := response.GetNode().GetAssignments(); len(assigned) > 0 {
		service = assigned[0].GetService()
	}
	explained := fmt.Errorf("%s\n  %s is a node; did you mean `roster explain %s %[2]s` or `roster node get %[2]s`?", exit.Sentence(refusal), id, service)
	return exit.With(exit.Code(refusal), exit.Reworded(refusal, explained, nil))
}
