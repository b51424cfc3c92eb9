package main

import (
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	v1 "roster/proto/roster/v1"
)

func newEvent(sh *shell) *cobra.Command {
	return group("event", "Show what happened, who did it and why", "", newEventList(sh), newEventWatch(sh))
}

func newEventList(sh *shell) *cobra.Command {
	request := &v1.ListEventsRequest{}
	var since string
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List what happened",
		Long: `List what happened in the cluster. Tables have the oldest event first. JSON and YAML have the
newest first.

On a terminal, one row can stand for the same event of several services on a node. With --wide,
or in a pipe, each event has its own row. That row shows the event's index, which you can give
to --after.`,
		Example: "  roster event list --since 8h\n  roster event list --limit 20 --kind node.",
	}
	cmd.Flags().Uint64Var(&request.AfterIndex, "after", 0, "only events after the one with this `index`")
	cmd.Flags().Int32Var(&request.PageSize, "limit", 0, "show only this `number` of events, the newest ones (default 1000)")
	cmd.Flags().StringVar(&request.Node, "node", "", "only events of this `node`")
	cmd.Flags().StringVar(&request.Service, "service", "", "only events of this `service`")
	cmd.Flags().StringVar(&request.Kind, "kind", "", "only events whose kind starts with this `prefix`, such as \"node.\"")
	cmd.Flags().StringVar(&since, "since", "", "only events since this `time`: 8h for the last 8 hours, or a time such as 2026-05-04T03:00:00Z")
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) (err error) {
		if request.StartTime, err = pastTime("--since", since, time.Now()); err != nil {
			return err
		}
		response, err := call(ctx, sh, v1.NewEventServiceClient(link).ListEvents, request)
		if complete := response.GetCompleteSinceTime(); since != "" && complete.AsTime().After(request.GetStartTime().AsTime()) {
			sh.printLine("Events before %s are no longer stored, except operators' actions.", word.Time(complete))
		}
		if err == nil && request.GetKind() != "" && len(response.GetEvents()) == 0 {
			err = checkEventKind(request.GetKind())
		}
		return show(sh, response, err, view.Events, response.GetEvents())
	})
}

// pastTime reads the value of a flag for a time in the past. It returns nil for an empty one.
func pastTime(flag, value string, now time.Time) (*timestamppb.Timestamp, error) {
	if value == "" {
		return nil, nil // without the flag there is no time
	}
	if ago, err := time.ParseDuration(value); err == nil && ago >= 0 {
		return timestamppb.New(now.Add(-ago)), nil
	}
	at, err := time.Parse(time.RFC3339, value)
	if err != nil {
		at, err = time.Parse(time.DateTime+" UTC", value) // as tables print it
	}
	if err != nil {
		return nil, exit.Usagef("%s must be a time, not %s\n  fix: write 8h for 8 hours ago, or a time such as 2026-05-04T03:00:00Z", flag, value)
	}
	return timestamppb.New(at), nil
}

func newEventWatch(sh *shell) *cobra.Command {
	request := &v1.WatchEventsRequest{}
	cmd := &cobra.Command{
		Use:   "watch",
		Short: "Print each event when it happens",
		Long: `Print each event when it happens, until you press Ctrl-C. With -o json, the command prints
one line with one JSON object for each event.

If the connection breaks, the command continues with another member. It does not miss or
repeat an event.

Events about an incident do not contain the output of your own checks and commands, because
scripts may post events to a chat. To see that output, run "roster incident get".`,
	}
	cmd.Flags().Uint64Var(&request.AfterIndex, "after", 0, "first print the stored events after the one with this `index`; 0: all stored events (default: none)")
	cmd.Flags().StringVar(&request.Node, "node", "", "only events of this `node`")
	cmd.Flags().StringVar(&request.Kind, "kind", "", "only events whose kind starts with this `prefix`, such as \"node.\"")
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		if sh.format == view.AsYAML {
			return exit.Usagef("a watch prints tables or JSON, not YAML\n  fix: use -o json")
		}
		if err := checkEventKind(request.GetKind()); err != nil {
			return err
		}
		ctx, cancel := sh.connect.Long(ctx, 0)
		defer cancel()
		if !cmd.Flags().Changed("after") {
			now, err := call(ctx, sh, v1.NewEventServiceClient(link).ListEvents, &v1.ListEventsRequest{PageSize: 1})
			if err != nil {
				return err
			}
			request.AfterIndex = now.GetIndex()
		}
		err := client.Watch(ctx, "events", v1.NewEventServiceClient(link).WatchEvents, request, func(response *v1.WatchEventsResponse) error {
			return sh.printEvents(response.GetEvents())
		})
		if ctx.Err() != nil {
			return watchResult(ctx.Err())
		}
		return err
	})
}

// printEvents prints the events of a watch, one per line.
func (sh *shell) printEvents(events []*v1.Event) error {
	if sh.format != view.AsJSON {
		_, err := io.WriteString(sh.out, view.EventLines(lookOf(sh.out), events))
		return err
	}
	for _, event := range events {
		if err := view.PrintLine(sh.out, event); err != nil {
			return err
		}
	}
	return nil
}
