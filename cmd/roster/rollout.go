package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/cmd/internal/screen"
	"roster/cmd/internal/view"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

func newRollout(sh *shell) *cobra.Command {
	return group("rollout", "Show, pause, resume or undo a rollout",
		`A rollout carries out a change that you made with topology apply, topology rollback, node
drain or node undrain. It moves services in waves. A wave is a group of moves that Roster
makes at the same time.`,
		newRolloutStatus(sh), newRolloutPause(sh), newRolloutResume(sh), newRolloutAbort(sh))
}

func newRolloutStatus(sh *shell) *cobra.Command {
	request := &v1.GetRolloutRequest{}
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the progress of the rollout",
		Long:  `Show the progress of the rollout: its state, the moves that are left, and what it waits for.`,
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := call(ctx, sh, v1.NewRolloutServiceClient(link).GetRollout, request)
		return show(sh, response, err, view.Rollout, response.GetRollout())
	})
}

func newRolloutPause(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "pause",
		Short: "Pause the rollout",
		Long: `Pause the rollout. Roster begins no new move until you run "roster rollout resume" or apply a
changed topology. Roster still replaces nodes that are down or sick.

If a service is already starting or draining, it finishes that step. After its drain, a service
keeps running, but gets no clients. Roster stops it only when the pause ends.`,
		Example: `  roster rollout pause --reason "look at imap first"`,
	}
	write.addReasonTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := call(ctx, sh, v1.NewRolloutServiceClient(link).PauseRollout,
			&v1.PauseRolloutRequest{RequestId: write.id(link), Reason: write.reason})
		return write.printResult(sh, err, response, "The rollout is paused. Roster finishes the moves that it has begun, and starts no others. It still repairs.\nTo continue, run `roster rollout resume`. To go back to the topology before, run `roster rollout abort`.")
	})
}

func newRolloutResume(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:     "resume",
		Short:   "Continue a paused rollout",
		Example: "  roster rollout resume --wait",
	}
	write.addReasonTo(cmd)
	write.addWaitTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		rollout := v1.NewRolloutServiceClient(link)
		response, err := call(ctx, sh, rollout.ResumeRollout, &v1.ResumeRolloutRequest{RequestId: write.id(link), Reason: write.reason})
		if err := write.printResult(sh, err, response, "The rollout continues."); err != nil || !write.wait {
			return err
		}
		now, err := call(ctx, sh, rollout.GetRollout, &v1.GetRolloutRequest{})
		if err != nil {
			return fmt.Errorf("read the rollout: %w", err)
		}
		return sh.follow(ctx, link, now.GetRollout().GetRevision())
	})
}

func newRolloutAbort(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "abort",
		Short: "Undo the rollout",
		Long: `Undo the rollout: return to the previous topology, as a new revision. The services return to
their old nodes. This is also possible if the rollout is paused.

To cancel a drain, run "roster node undrain" instead.`,
		Example: `  roster rollout abort --reason "jmap is slow there" --wait`,
	}
	write.addReasonTo(cmd)
	write.addYesTo(cmd)
	write.addWaitTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		rollout := v1.NewRolloutServiceClient(link)
		if !write.yes {
			now, err := call(ctx, sh, rollout.GetRollout, &v1.GetRolloutRequest{})
			if err != nil {
				return err
			}
			if err := sh.printPreview(func(look view.Look) string { return view.Rollout(look, now.GetRollout()) }); err != nil {
				return err
			}
			if err := write.confirm(ctx, sh, "Go back to the topology before?", "fix: add --yes to go back without a question"); err != nil {
				return err
			}
		}
		response, err := call(ctx, sh, rollout.AbortRollout, &v1.AbortRolloutRequest{RequestId: write.id(link), Reason: write.reason})
		if err := write.printResult(sh, err, response, "Roster goes back to the topology before, which is now revision %d.", response.GetRevision()); err != nil || !write.wait {
			return err
		}
		return sh.follow(ctx, link, response.GetRevision())
	})
}

// waitTimeout is the default timeout of --wait.
const waitTimeout = 10 * time.Minute

// follow shows the cluster's progress until it has settled.
func (sh *shell) follow(ctx context.Context, link *connect.Link, revision uint64) error {
	read := func(ctx context.Context) (*v1.Status, error) { return sh.status(ctx, link, false) }
	settled, err := waitOnScreen(ctx, sh, waitTimeout, "", func(ctx context.Context, progress follow.Progress) (*v1.Status, error) {
		return follow.Settled(ctx, revision, read, progress)
	})
	if err != nil {
		return err
	}
	sh.printLine("The rollout of revision %d is finished.", settled.GetTopology().GetRevision())
	return nil
}

// waitOnScreen runs wait with a timeout, and draws its progress. Each line about remaining
// work begins with prefix.
func waitOnScreen[Result any](ctx context.Context, sh *shell, bound time.Duration, prefix string, wait func(context.Context, follow.Progress) (Result, error)) (Result, error) {
	ctx, cancel := sh.connect.Long(ctx, bound)
	defer cancel()
	// The output is only for answers, so progress goes to stderr.
	sh.releaseNotes()
	live := screen.New(sh.err)
	var drawing error
	result, err := wait(ctx, func(s *v1.Status, left []string, lastError error) {
		notes := slice.Map(left, func(sentence string) string { return prefix + sentence })
		drawing = errors.Join(drawing, live.Draw(screen.Frame{Status: s, Notes: notes, LastError: exit.Sentence(lastError), Waits: true}))
	})
	return result, errors.Join(err, drawing, live.Close())
}
