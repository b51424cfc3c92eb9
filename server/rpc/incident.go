package rpc

import (
	"context"
	"fmt"
	"math"
	"slices"

	"google.golang.org/grpc/codes"
	grpcstatus "google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/fsm/schema"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
	"roster/server/status/incident"
)

// incidentServer implements IncidentService.
type incidentServer struct {
	v1.UnimplementedIncidentServiceServer
	Member
}

// incidentSchema is the first schema with incidents.
const incidentSchema = schema.Fourth

// ListIncidents implements IncidentService.
func (s *incidentServer) ListIncidents(ctx context.Context, r *v1.ListIncidentsRequest) (*v1.ListIncidentsResponse, error) {
	state, all, err := s.incidents(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(i *v1.Incident) bool {
		return i.GetEndTime() != nil && i.GetEndTime().AsTime().Before(r.GetStartTime().AsTime())
	})
	newestFirst := func(i *v1.Incident) string { return fmt.Sprintf("%010d", -i.GetId()) } // 0 stays the first
	page, next, err := pageOf(all, newestFirst, r)
	return &v1.ListIncidentsResponse{
		Incidents:         page,
		Index:             state.Index(),
		NextPageToken:     next,
		CompleteSinceTime: recordedSince(state),
		Time:              timestamppb.New(s.Leader.timeOf(state)),
	}, err
}

// GetIncident implements IncidentService.
func (s *incidentServer) GetIncident(ctx context.Context, r *v1.GetIncidentRequest) (*v1.GetIncidentResponse, error) {
	state, all, err := s.incidents(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(all, func(i *v1.Incident) bool { return i.GetId() == r.GetId() })
	if at < 0 {
		return nil, rpcerror.New(codes.NotFound, rpcerror.NotFound, "there is no incident %d; fix: `roster incident list` shows the numbers", r.GetId())
	}
	steps, omitted := incident.Timeline(all[at], allEvents(state, func(e *v1.Event) bool { return incident.During(all[at], e) }))
	return &v1.GetIncidentResponse{Incident: all[at], Steps: steps, OmittedSteps: uint32(omitted), Time: timestamppb.New(s.Leader.timeOf(state))}, nil
}

// incidents returns all incidents, newest first. Without a leader, that lack is the first one.
func (s *incidentServer) incidents(ctx context.Context, stale bool) (*fsm.State, []*v1.Incident, error) {
	_, err := s.read(ctx, stale)
	leaderless := s.Raft.Leaderless()
	lacksLeader := grpcstatus.Code(err) == codes.Unavailable && leaderless > 0
	if err != nil && !lacksLeader {
		return nil, nil, err
	}
	if lacksLeader {
		s.sendAge(ctx)
	}
	state := s.Machine.State()
	if old := state.MembersBelow(incidentSchema); len(old) > 0 {
		return nil, nil, rpcerror.New(codes.FailedPrecondition, rpcerror.OldLeader,
			"the cluster records no incidents before schema %d; fix: upgrade %s, without --max-schema, or use `roster event list`", incidentSchema, english.And(old))
	}
	all := incident.In(allEvents(state, func(e *v1.Event) bool { return e.GetIncident() != nil }))
	if leaderless > 0 {
		gap := incident.WithoutLeader(s.Leader.timeOf(state).Add(-leaderless), nil)
		for _, i := range all {
			incident.Interrupt(i, gap)
		}
		all = slices.Insert(all, 0, gap)
	}
	return state, all, nil
}

// allEvents returns the events that match, newest first.
func allEvents(state *fsm.State, matches func(*v1.Event) bool) []*v1.Event {
	events, _, _ := state.LastEvents(0, math.MaxInt, matches) // only another index can fail
	return events
}

// recordedSince returns the time before which incidents are unknown, or nil.
func recordedSince(state *fsm.State) *timestamppb.Timestamp {
	since := state.EventsCompleteSince()
	upgrades := allEvents(state, func(e *v1.Event) bool {
		return e.GetKind() == fsm.EventClusterSchema && e.GetMessage().GetArgs()["schema"] == reasons.Number(incidentSchema)
	})
	if len(upgrades) > 0 && upgrades[0].GetTime().AsTime().After(since.AsTime()) {
		return upgrades[0].GetTime()
	}
	return since
}
