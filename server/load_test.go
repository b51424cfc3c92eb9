package server

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/session"
)

// measuring is an agent that serves imap, and sends what figures returns.
type measuring struct {
	set atomic.Pointer[v1.AssignmentSet]
	ack atomic.Pointer[v1.HeartbeatAck]
}

func (g *group) measuring(r *testMember, node string, figures func() []*v1.Figure) *measuring {
	g.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	stream, err := v1.NewAgentServiceClient(g.client(node, r.address)).Session(ctx)
	if err != nil {
		g.t.Fatal(err)
	}
	_ = stream.Send(&v1.SessionRequest{Message: &v1.SessionRequest_Hello{Hello: &v1.Hello{
		Node: node, Instance: "i-" + node, Capability: session.LeastCapability, Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap"}}},
	}}}) // the test notices a missing node
	a := &measuring{}
	var running sync.WaitGroup
	g.t.Cleanup(func() { cancel(); running.Wait() })
	running.Go(func() {
		for m, err := stream.Recv(); err == nil; m, err = stream.Recv() {
			if m.GetSet() != nil {
				a.set.Store(m.GetSet())
			} else if m.GetAck() != nil {
				a.ack.Store(m.GetAck())
			}
		}
	})
	running.Go(func() {
		for pause.For(ctx, 200*time.Millisecond) {
			set, report := a.set.Load(), &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED}
			if len(set.GetAssignments()) > 0 {
				report.State = v1.ServiceState_SERVICE_STATE_SERVING
			}
			beat := &v1.Heartbeat{Epoch: set.GetEpoch(), Generation: set.GetGeneration(), Reports: []*v1.ServiceReport{report}}
			if figures != nil {
				beat.Figures = &v1.Figures{Figures: figures()}
			}
			_ = stream.Send(&v1.SessionRequest{Message: &v1.SessionRequest_Heartbeat{Heartbeat: beat}}) // as above
		}
	})
	return a
}

func sessions(n float64) func() []*v1.Figure {
	return func() []*v1.Figure { return []*v1.Figure{{Service: "imap", Metric: "sessions", Value: n}} }
}

// loadWith waits until a member has this many sessions of imap, and returns its load.
func (g *group) loadWith(r *testMember, total float64) (load *v1.Load) {
	g.t.Helper()
	api := v1.NewLoadServiceClient(g.client("", r.address))
	g.until(fmt.Sprint(total, " sessions at ", r.name), func() bool {
		answer, _ := api.ListLoad(g.within(), &v1.ListLoadRequest{Nodes: true, HistoryDuration: durationpb.New(time.Hour)})
		load = answer.GetLoad()
		return slices.ContainsFunc(load.GetServices(), func(s *v1.ServiceLoad) bool {
			return len(s.GetSeries()) > 0 && s.GetSeries()[0].GetValue() == total && s.GetSeries()[0].GetHistory() != nil
		})
	})
	return load
}

func TestEveryMemberHasTheFiguresAndTheLogHasNone(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		var beats atomic.Int64
		for i := range 30 {
			g.measuring(g.members[i%3], fmt.Sprint("node-", i), func() []*v1.Figure {
				return append(sessions(10)(), &v1.Figure{Service: "imap", Metric: "connections", Value: float64(beats.Add(1))},
					&v1.Figure{Service: "imap", Metric: "cpu", Value: math.NaN()})
			})
		}
		if _, err := g.applyTo(g.client("", g.addresses()...), "name: all\npools: [{name: all, services: [imap], all: true}]\n"); err != nil {
			t.Fatal(err)
		}
		for _, r := range g.members {
			if load := g.loadWith(r, 300); len(load.GetNodes()) != 30 || len(load.GetServices()[0].GetSeries()) != 2 {
				t.Errorf("%s has %v", r.name, load)
			}
			if all, err := r.member.services.Figures(g.within()); len(all) != 30 {
				t.Errorf("%s has the figures of %d nodes: %v", r.name, len(all), err)
			}
		}

		watch, err := v1.NewLoadServiceClient(g.client("", g.follower().address)).WatchLoad(g.within(), &v1.WatchLoadRequest{HistoryDuration: durationpb.New(time.Hour)})
		if err != nil {
			t.Fatal(err)
		}
		pause.For(t.Context(), 5*time.Second)
		index, previous := g.leader().member.State().Index(), 0.0
		for i := range 40 {
			m, err := watch.Recv()
			if err != nil {
				t.Fatal(err)
			}
			s := m.GetLoad().GetPools()[0].GetSeries()[1]
			if s.GetValue() <= previous || (s.GetHistory() != nil) != (i == 0) {
				t.Fatalf("message %d has %v after %v", i, s, previous)
			}
			previous = s.GetValue()
		}
		if entries := g.leader().member.State().Index() - index; entries > 0 {
			t.Errorf("the log got %d entries", entries)
		}

		elected := time.Now()
		if _, err := v1.NewClusterServiceClient(g.client("", g.addresses()...)).TransferLeadership(g.within(), &v1.TransferLeadershipRequest{}); err != nil {
			t.Fatal(err)
		}
		if start := g.loadWith(g.follower(), 300).GetHistoryStartTime().AsTime(); start.Before(elected) {
			t.Errorf("the new leader's history begins at %v", start)
		}
		_, err = v1.NewLoadServiceClient(g.client("", g.addresses()...)).ListLoad(g.within(), &v1.ListLoadRequest{HistoryDuration: durationpb.New(-time.Hour)})
		if status.Code(err) != codes.InvalidArgument {
			t.Errorf("a negative history: %v", err)
		}
	})
}

func TestOnlyAPoolWithScaleGetsWeightsAndNamesNodesWithoutFigures(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		full, empty := g.measuring(g.follower(), "node-1", sessions(1000)), g.measuring(g.leader(), "node-2", sessions(0))
		g.measuring(g.follower(), "node-3", nil)
		c := g.client("", g.follower().address)
		for _, size := range []string{"count: 3", "scale: {metric: sessions, target: 500, min: 3, max: 3}", "count: 3"} {
			if _, err := g.applyTo(c, "name: t\npools: [{name: mailbox, services: [imap], "+size+"}]\n"); err != nil {
				t.Fatal(err)
			}
			if silent := g.loadWith(g.follower(), 1000).GetNodesWithoutFigures(); len(silent) > 1 {
				t.Errorf("%v send no figures", silent)
			}
			pause.For(t.Context(), 20*time.Second)
			answer, err := v1.NewClusterServiceClient(c).GetStatus(g.within(), &v1.GetStatusRequest{})
			named := slices.ContainsFunc(answer.GetStatus().GetSentences(), func(r *v1.Reason) bool { return r.GetCode() == reasons.MetricMissing })
			scales := size != "count: 3"
			if err != nil || named != scales || (full.ack.Load().GetWeights()["imap"] == 20) != scales || empty.ack.Load().GetWeights() != nil {
				t.Errorf("with %s: %v, %v; weights %v and %v", size, answer.GetStatus().GetSentences(), err, full.ack.Load(), empty.ack.Load())
			}
		}
	})
}
