package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/screen"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

func newStatus(sh *shell) *cobra.Command {
	var all, check, watch, stale bool
	var at string
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the state of the cluster",
		Long: `Show the state of the cluster, and its problems, with the worst one first. For each problem,
you see its effect on users, its cause, what Roster does about it, and what you should do.

The first line has one of these states. The number is the exit code with --check, which is for
monitoring:

    0  OK
    1  DEGRADED, floors kept           something failed, but all services have enough nodes
    1  SAFE MODE                       many nodes failed at once; see "roster safe-mode"
    1  FROZEN                          an operator has stopped changes; see "roster freeze"
    2  FLOOR BROKEN                    a service is below its floor, or users are offline
    2  NO QUORUM, nodes keep serving   the members have no leader; services continue to run
    3  UNKNOWN                         no member answered

The command also works while the members have no leader, but its answer may be out of date. The
exit code is then 4, unless you give --check.

If a pool has the key "users", do not reboot its nodes while there is no leader. The Dovecot
users of a rebooted node would stay offline until there is a leader again.`,
	}
	cmd.Flags().BoolVarP(&all, "all", "a", false, "show all problems and notes, and the tables of nodes and members")
	cmd.Flags().BoolVar(&check, "check", false, "print one line that begins with the state, and use the exit codes for monitoring")
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "update the output until you press Ctrl-C; with -o json, print one line for each change")
	cmd.Flags().StringVar(&at, "at", "", "show which nodes served what at this `time`: 8h for 8 hours ago, or 2026-05-04T03:00:00Z")
	exclude(cmd, "check", "watch", "at")

	return sh.readCommand(cmd, &stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		switch {
		case at != "":
			return sh.showPast(ctx, link, at, stale)
		case check:
			return checkStatus(ctx, sh, link, stale)
		case watch && sh.format == view.AsYAML:
			return exit.Usagef("--watch prints tables or JSON, not YAML\n  fix: use -o json, or leave --watch out")
		case watch:
			return watchStatus(ctx, sh, link, stale)
		}
		s, err := sh.status(ctx, link, stale)
		if err != nil {
			return err
		}
		if err := sh.showStatus(s, all); err != nil {
			return err
		}
		if s.GetState() == v1.StatusState_STATUS_STATE_NO_QUORUM {
			return exit.Quiet(exit.NoLeader)
		}
		return nil
	})
}

// showStatus prints a status in the chosen format.
func (sh *shell) showStatus(s *v1.Status, all bool) error {
	return sh.printPlain(s, func(look view.Look) string { return view.Status(look, s, all) })
}

// status reads the current status.
func (sh *shell) status(ctx context.Context, link *connect.Link, stale bool) (*v1.Status, error) {
	response, err := call(ctx, sh, v1.NewClusterServiceClient(link).GetStatus, &v1.GetStatusRequest{Stale: stale})
	return response.GetStatus(), err
}

// Exit codes of monitoring plugins.
const (
	checkWarning  = 1
	checkCritical = 2
	checkUnknown  = 3
)

func checkStatus(ctx context.Context, sh *shell, link *connect.Link, stale bool) error {
	s, err := sh.status(ctx, link, stale)
	if err != nil {
		if ctx.Err() != nil {
			return err
		}
		if sh.format == view.AsTable {
			// Monitoring systems show only the output.
			if _, err := fmt.Fprintln(sh.out, "UNKNOWN · status could not be read"); err != nil {
				return err
			}
		}
		return exit.With(checkUnknown, fmt.Errorf("UNKNOWN, status could not be read: %w", err))
	}
	if err := sh.printPlain(s, func(look view.Look) string { return view.Headline(look, s) + "\n" }); err != nil {
		return err
	}
	switch s.GetState() {
	case v1.StatusState_STATUS_STATE_OK:
		return nil
	case v1.StatusState_STATUS_STATE_DEGRADED, v1.StatusState_STATUS_STATE_SAFE_MODE, v1.StatusState_STATUS_STATE_FROZEN:
		return exit.Quiet(checkWarning)
	case v1.StatusState_STATUS_STATE_FLOOR_BROKEN, v1.StatusState_STATUS_STATE_NO_QUORUM:
		return exit.Quiet(checkCritical)
	default:
		return exit.With(checkUnknown, fmt.Errorf("the member answered with state %q, which this version of roster does not know", word.Of(s.GetState())))
	}
}

// watchInterval is the pause between two reads of a watched status.
const watchInterval = time.Second

// watchStatus shows the status until ctx ends.
func watchStatus(ctx context.Context, sh *shell, link *connect.Link, stale bool) error {
	ctx, cancel := sh.connect.Long(ctx, 0)
	defer cancel()
	live := screen.New(sh.out)
	defer func() { _ = live.Close() }() // this only restores the cursor
	events := v1.NewEventServiceClient(link)

	var frame screen.Frame
	var printed *v1.Status
	for {
		s, err := sh.status(ctx, link, stale)
		frame.LastError = ""
		switch {
		case ctx.Err() != nil:
			return watchResult(ctx.Err())
		case err != nil:
			frame.LastError = exit.Sentence(err)
		default:
			frame.Status = s
		}
		if sh.format == view.AsJSON {
			printed, err = printChanged(sh, s, printed)
		} else {
			if listed, err := call(ctx, sh, events.ListEvents, &v1.ListEventsRequest{PageSize: 10, Stale: true}); err == nil {
				frame.Events = listed.GetEvents()
			}
			err = live.Draw(frame)
		}
		if err != nil {
			return err
		}
		if !pause.For(ctx, watchInterval) {
			return watchResult(ctx.Err())
		}
	}
}

// printChanged prints a status as a line of JSON if it differs from the last
// one. It returns the status to compare with next time.
func printChanged(sh *shell, s, printed *v1.Status) (*v1.Status, error) {
	if s == nil {
		return printed, nil
	}
	same := proto.CloneOf(s)
	same.Time, same.Age, same.Index = nil, nil, 0
	if proto.Equal(same, printed) {
		return printed, nil
	}
	return same, view.PrintLine(sh.out, s)
}

// watchResult returns the result of a watch: nil after Ctrl-C, and an error after a
// deadline.
func watchResult(cause error) error {
	if errors.Is(cause, context.Canceled) {
		return nil
	}
	return exit.Quiet(exit.Deadline)
}

// showPast prints which nodes were up at a moment, and what they served. at is the value of
// --at.
func (sh *shell) showPast(ctx context.Context, link *connect.Link, at string, stale bool) error {
	asked, err := pastTime("--at", at, time.Now())
	if err != nil {
		return err
	}
	past, err := call(ctx, sh, v1.NewClusterServiceClient(link).GetPastStatus, &v1.GetPastStatusRequest{Time: asked, Stale: stale})
	if err != nil {
		return err
	}
	if asked.AsTime().Before(past.GetOldestTime().AsTime()) {
		sh.printProse("Nothing is known of the time before %s. This is the status of then.", word.Time(past.GetOldestTime()))
	}
	return sh.print(past, func(look view.Look) string { return view.PastStatus(look, past) })
}
