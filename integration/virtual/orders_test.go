package virtual

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client"
	"roster/fsm/schema"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// patience is how long the operator repeats an order that may be left out.
const patience = 15 * time.Second

type method[Request, Response any] func(context.Context, Request, ...grpc.CallOption) (Response, error)

// call repeats a call until it succeeds, fails for good, or the time is over.
func call[Request, Response any](ctx context.Context, within time.Duration, m method[Request, Response], request Request) (Response, error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for {
		attempt, end := context.WithTimeout(ctx, 5*time.Second)
		response, err := m(attempt, request)
		end()
		if code := status.Code(err); code != codes.Unavailable && code != codes.DeadlineExceeded && code != codes.Canceled && code != codes.Unknown {
			return response, err
		}
		if !pause.For(ctx, 500*time.Millisecond) {
			return response, err
		}
	}
}

// order is like call, and tells the judge and the timeline.
func order[Request, Response any](w *world, kind judge.Order, within time.Duration, m method[Request, Response], request Request) (Response, bool) {
	note := func(ctx context.Context, request Request, _ ...grpc.CallOption) (Response, error) {
		w.log.note(judge.Fact{Kind: judge.Ordered, Order: kind, Unnoticed: 5 * time.Second})
		return m(ctx, request)
	}
	_, name, _ := strings.Cut(strings.TrimSuffix(fmt.Sprintf("%T", request), "Request"), ".")
	w.log.say("order", "%s", name)
	response, err := call(w.ctx, within, note, request)
	if status.Code(err) == codes.Internal {
		w.log.breaks("crash/internal-error", "%s: %v", name, err)
	}
	if err != nil {
		w.log.happens("refused", name, client.Reason(err))
		w.log.say("refused", "%s", status.Convert(err).Message())
	}
	return response, err == nil
}

// give gives an order that approves no moves by itself, and reports whether it was taken.
func give[Request, Response any](w *world, within time.Duration, m method[Request, Response], request Request) bool {
	_, done := order(w, judge.Other, within, m, request)
	return done
}

// approveAll gives an order that may approve any move.
func approveAll[Request, Response any](w *world, m method[Request, Response], request Request) bool {
	_, done := order(w, judge.Change, patience, m, request)
	return done
}

// mayEnd returns all that a topology may end. Members take that consent only when the schema has risen.
func (w *world) mayEnd() (names []string) {
	w.locked(func() {
		if w.state().Cluster().GetSchema() >= schema.Sixth {
			names = append(slices.Clone(w.story.Cluster.Services), story.Zone, "_spf."+story.Zone)
			for _, h := range w.hosts {
				names = append(names, h.ID, h.Store)
			}
		}
	})
	return names
}

func (w *world) apply(name string) bool {
	return approveAll(w, v1.NewTopologyServiceClient(w.api).ApplyTopology, &v1.ApplyTopologyRequest{
		RequestId: w.api.RequestID(), Source: w.story.Topology(name), FileName: name, AllowStop: true, AllowShortage: true, AllowEnd: w.mayEnd(),
	})
}

func (w *world) applyStep(s story.Step) {
	if w.apply(s.Targets[0]) {
		w.rollsOut(s)
	}
}

// rollsOut keeps a step in effect until its rollout is done, or for a minute.
func (w *world) rollsOut(s story.Step) {
	defer w.log.inEffect(s.Verb)()
	time.Sleep(aftermath)
	w.await(w.ctx, time.Minute, func() bool { return !w.state().RolloutOrder().GetOpen() })
}

func (w *world) rollback(s story.Step) {
	var revision uint64
	w.locked(func() { revision = max(2, w.state().Topology().GetRevision()) - 1 })
	if approveAll(w, v1.NewTopologyServiceClient(w.api).RollbackTopology, &v1.RollbackTopologyRequest{
		RequestId: w.api.RequestID(), Revision: revision, AllowStop: true, AllowShortage: true, AllowEnd: w.mayEnd(),
	}) {
		w.rollsOut(s)
	}
}

func (w *world) pause(s story.Step) {
	rollouts := v1.NewRolloutServiceClient(w.api)
	if !give(w, patience, rollouts.PauseRollout, &v1.PauseRolloutRequest{RequestId: w.api.RequestID()}) {
		return
	}
	if w.lasts(s); s.How() == "abort" {
		approveAll(w, rollouts.AbortRollout, &v1.AbortRolloutRequest{RequestId: w.api.RequestID()})
	} else {
		approveAll(w, rollouts.ResumeRollout, &v1.ResumeRolloutRequest{RequestId: w.api.RequestID()})
	}
}

// approve approves each plan that waits during the step. It is in effect from the first one.
func (w *world) approve(s story.Step) {
	var end func()
	for over := time.Now().Add(max(s.For(), aftermath)); time.Now().Before(over); time.Sleep(statusEvery) {
		if w.approvePlans(w.lastStatus()) && end == nil {
			end = w.log.inEffect(s.Verb)
		}
	}
	if end != nil {
		time.Sleep(aftermath)
		end()
	}
}

func (w *world) lastStatus() (s *v1.Status) {
	w.locked(func() { s = w.said })
	return s
}

func (w *world) approvePlans(s *v1.Status) (any bool) {
	for _, p := range s.GetPlans() {
		if p.GetState() == v1.PlanState_PLAN_STATE_PENDING && w.approvePlan(p) {
			any = true
		}
	}
	return any
}

func (w *world) approvePlan(p *v1.ProposedPlan) bool {
	approve, request := v1.NewPlanServiceClient(w.api).ApprovePlan, &v1.ApprovePlanRequest{RequestId: w.api.RequestID(), Id: p.GetId()}
	if p.GetSessions() != nil {
		w.log.note(judge.Fact{Kind: judge.Allowed, Store: p.GetSessions().GetStore()})
		return give(w, patience, approve, request)
	}
	if !approveAll(w, approve, request) {
		return false
	}
	w.log.note(judge.Fact{Kind: judge.Ordered, Order: judge.Other, Starts: startsOf(p.GetPlan())})
	return true
}

func (w *world) freeze(s story.Step) {
	scope, lasts := "all", max(s.For(), aftermath)
	var f judge.Freeze
	switch s.How() {
	case "node":
		f.Node = s.Targets[0]
		scope = "node:" + f.Node
	case "service":
		f.Service = s.Options["service"]
		scope = "service:" + f.Service
	}
	sent := time.Now()
	done := give(w, patience, v1.NewFreezeServiceClient(w.api).CreateFreeze, &v1.CreateFreezeRequest{
		RequestId: w.api.RequestID(), Scope: scope, Duration: durationpb.New(lasts), Reason: "migration",
	})
	f.Latest = time.Now().Add(lasts)
	if done {
		f.From, f.Until = time.Now(), sent.Add(lasts)
	}
	w.log.note(judge.Fact{Kind: judge.Frozen, Freeze: f})
	if done {
		w.lasts(s)
	}
}
