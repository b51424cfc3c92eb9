package main

import (
	"context"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	v1 "roster/proto/roster/v1"
)

func newIncident(sh *shell) *cobra.Command {
	return group("incident", "Show when users were affected, and why", "", newIncidentList(sh), newIncidentGet(sh))
}

func newIncidentList(sh *shell) *cobra.Command {
	request := &v1.ListIncidentsRequest{}
	var since string
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List faults, planned work and times without a leader",
		Long: `List the incidents. An incident is Roster's record of a fault, of planned work, or of a time
without a leader.

The column USERS shows the worst effect on users, and how long that effect lasted. Tables have
the oldest incident first. JSON and YAML have the newest first.`,
		Example: "  roster incident list --since 12h",
	}
	cmd.Flags().StringVar(&since, "since", "", "only incidents since this `time`: 12h for the last 12 hours, or a time such as 2026-05-04T03:00:00Z")
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) (err error) {
		if request.StartTime, err = pastTime("--since", since, time.Now()); err != nil {
			return err
		}
		response, err := list(ctx, sh, v1.NewIncidentServiceClient(link).ListIncidents, request)
		if complete := response.GetCompleteSinceTime(); complete.AsTime().After(request.GetStartTime().AsTime()) {
			sh.printLine("Incidents before %s are not known.", word.Time(complete))
		}
		return show(sh, response, err, view.Incidents, response)
	})
}

func newIncidentGet(sh *shell) *cobra.Command {
	request := &v1.GetIncidentRequest{}
	cmd := &cobra.Command{
		Use:   "get ID",
		Short: "Show the timeline of an incident",
		Long: `Show the timeline of an incident: when it began, what caused it, and what users noticed. An
incident is Roster's record of a fault or of planned work. "roster incident list" shows the
ids.`,
		Example: "  roster incident get 3",
		Args:    arguments(1, 1),
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, args []string) error {
		id, err := strconv.ParseUint(args[0], 10, 32)
		if err != nil {
			return exit.Usagef("%q is not the number of an incident\n  fix: use an ID of `roster incident list`", args[0])
		}
		request.Id = uint32(id)
		response, err := call(ctx, sh, v1.NewIncidentServiceClient(link).GetIncident, request)
		return show(sh, response, err, view.Incident, response)
	})
}
