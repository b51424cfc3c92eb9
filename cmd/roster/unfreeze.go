package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

func newUnfreeze(sh *shell) *cobra.Command {
	var write writeFlags
	var scope string
	var every bool
	cmd := &cobra.Command{
		Use:   "unfreeze [ID | --scope SCOPE | --all]",
		Short: "End a freeze early",
		Long: `End a freeze early. A freeze, which you start with "roster freeze", keeps Roster from changing
services. When it ends, Roster makes the changes that had to wait.

Give the ID of one freeze, or --scope, or --all. "roster freeze list" shows the ids.`,
		Example:           "  roster unfreeze f-1a2b3c4d\n  roster unfreeze --scope zone:eu/1",
		Args:              arguments(0, 1),
		ValidArgsFunction: sh.complete(freezeIDs),
	}
	cmd.Flags().StringVar(&scope, "scope", "", "end only the freezes with exactly this `scope`, such as node:ID; \"all\" is the whole cluster")
	cmd.Flags().BoolVar(&every, "all", false, "end all freezes")
	exclude(cmd, "scope", "all")
	exclude(cmd, "request-id", "all")
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		if len(args) == 1 && (scope != "" || every) {
			return exit.Usagef("an id and --scope or --all exclude each other: leave one out")
		}
		if every {
			return sh.unfreezeAll(ctx, link)
		}
		request := &v1.DeleteFreezeRequest{Scope: scope}
		switch {
		case len(args) == 1 && isScope(args[0]):
			return exit.Usagef("%q is a scope, not an id\n  fix: write --scope %[1]s", args[0])
		case len(args) == 1:
			request.Id = args[0]
		case scope == "":
			return exit.Usagef("no freeze is named\n  fix: add its id, --scope SCOPE or --all; `roster freeze list` shows them")
		}
		request.RequestId = write.id(link)
		response, err := call(ctx, sh, v1.NewFreezeServiceClient(link).DeleteFreeze, request)
		return write.printResult(sh, err, response, "%s ended.", english.Count(response.GetEnded(), "freeze"))
	})
}

func isScope(text string) bool {
	return slices.ContainsFunc(scopes, func(begin string) bool {
		return text == begin || strings.HasSuffix(begin, ":") && strings.HasPrefix(text, begin)
	})
}

// unfreezeAll ends every freeze. It ignores freezes that have ended meanwhile.
func (sh *shell) unfreezeAll(ctx context.Context, link *connect.Link) error {
	freezes := v1.NewFreezeServiceClient(link)
	now, err := list(ctx, sh, freezes.ListFreezes, &v1.ListFreezesRequest{})
	if err != nil {
		return err
	}
	total := &v1.DeleteFreezeResponse{Index: now.GetIndex()}
	for _, f := range now.GetFreezes() {
		response, err := call(ctx, sh, freezes.DeleteFreeze, &v1.DeleteFreezeRequest{RequestId: link.RequestID(), Id: f.GetId()})
		switch {
		case status.Code(err) == codes.NotFound:
		case err != nil:
			return fmt.Errorf("end the freeze of %s: %w", f.GetScope(), err)
		default:
			total.Index, total.Ended = response.GetIndex(), total.GetEnded()+response.GetEnded()
		}
	}
	if total.GetEnded() == 0 {
		return sh.printResult(total, "Nothing was frozen.")
	}
	return sh.printResult(total, "%s ended.", english.Count(total.GetEnded(), "freeze"))
}
