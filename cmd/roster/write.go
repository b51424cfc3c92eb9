package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/terminal"
)

// writeFlags has the flags of all commands that write.
type writeFlags struct {
	requestID string
	// Only some commands have the flags for these.
	yes, wait bool
	reason    string
	// again has the additional flags that are needed to repeat the same
	// request.
	again string
}

// command completes a command that writes, and adds --request-id.
func (f *writeFlags) command(sh *shell, cmd *cobra.Command, do action) *cobra.Command {
	cmd.Flags().StringVar(&f.requestID, "request-id", "", "use this to repeat a command if you do not know whether it worked: give the `id` from its error message, and Roster makes the change only once")
	return sh.linkCommand(cmd, do)
}

func (f *writeFlags) addReasonTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.reason, "reason", "", "`text` that tells other operators why")
}

// addWaitTo adds --wait, for commands that begin a rollout.
func (f *writeFlags) addWaitTo(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&f.wait, "wait", "w", false, "wait until the rollout is finished or needs an operator, at most --timeout (default 10m)")
}

// addYesTo adds --yes, for commands that ask first.
func (f *writeFlags) addYesTo(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&f.yes, "yes", "y", false, "do not ask you to confirm")
}

// id returns the request's id: the given one, or a new one.
func (f *writeFlags) id(link *connect.Link) string {
	f.requestID = cmp.Or(f.requestID, link.RequestID())
	return f.requestID
}

// confirm asks the user, unless --yes was given. otherwise is the fix if there
// is no terminal.
func (f *writeFlags) confirm(ctx context.Context, sh *shell, question, otherwise string) error {
	if f.yes {
		return nil
	}
	if cluster := sh.connect.ClusterName(); cluster != "" {
		question = "Cluster " + cluster + ": " + question
	}
	if !terminal.Is(sh.in) {
		return fmt.Errorf("%w: nothing was changed\n  %s", terminal.ErrNoTerminal, otherwise)
	}
	return terminal.Confirm(ctx, sh.in, sh.messageStream(), question)
}

// outcome adds an explanation to the error of a write. If its result is
// unknown, it can be repeated safely with the same request id.
func (f *writeFlags) outcome(err error) error {
	if f.requestID == "" || !uncertain(err) {
		return err
	}
	explained := fmt.Errorf("%s\n  it may have been done or not: run it again with --request-id %s%s, it is done once",
		exit.Sentence(err), f.requestID, f.again)
	return exit.With(exit.Code(err), exit.Reworded(err, explained, map[string]string{"request_id": f.requestID}))
}

// printResult prints the answer to a write as a sentence, or explains why it failed.
func (f *writeFlags) printResult(sh *shell, err error, response proto.Message, format string, a ...any) error {
	if err != nil {
		return f.outcome(err)
	}
	return sh.printResult(response, format, a...)
}

// uncertain reports whether a write may have succeeded in spite of its error.
func uncertain(err error) bool {
	if client.Reason(err) == "UNKNOWN_OUTCOME" || errors.Is(err, client.ErrUnknownOutcome) {
		return true
	}
	switch status.Code(err) {
	case codes.DeadlineExceeded, codes.Canceled, codes.Internal, codes.Unknown:
		_, fromGRPC := status.FromError(err)
		return fromGRPC
	default:
		return false
	}
}

// optionalNumber is a number flag whose value is nil if it was not given.
type optionalNumber struct {
	flag  *pflag.Flag
	value uint64
}

func (e *optionalNumber) addTo(cmd *cobra.Command, name, usage string) {
	cmd.Flags().Uint64Var(&e.value, name, 0, usage)
	e.flag = cmd.Flags().Lookup(name)
}

func (e *optionalNumber) get() *uint64 {
	if !e.flag.Changed {
		return nil
	}
	return &e.value
}
