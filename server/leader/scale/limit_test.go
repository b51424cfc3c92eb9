package scale

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/topology"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func (w *world) wantLimit(code string) {
	w.t.Helper()
	if s := w.size("mailbox"); s.GetLimit().GetCode() != code {
		w.t.Fatalf("want the limit %q: %v", code, s)
	}
}

func TestAPoolWhoseMovesWaitHasALimitUntilItsLoadFits(t *testing.T) {
	w := newWorld(t, three, topology.SampleNodes(10))
	w.load["imap"], w.held = 9100, true
	want(t, w.run(startGrace), change{"mailbox", 2, 5})
	w.wantLimit("") // its nodes may just be starting
	w.run(Every)
	w.wantLimit(reasons.PoolOverloaded)
	w.load["imap"] = 4200
	w.run(time.Minute)
	w.wantLimit(reasons.PoolOverloaded)
	w.load["imap"] = 4000
	w.run(Every)
	w.wantLimit("")
	w.load["imap"] = 9100
	w.run(Every)
	w.wantLimit("")
	w.run(Every)
	w.wantLimit(reasons.PoolOverloaded)
}

func TestGrowthThatNeedsTheOperatorHasALimitAtOnce(t *testing.T) {
	for _, rebalance := range []v1.Automation{v1.Automation_AUTOMATION_APPROVE, v1.Automation_AUTOMATION_OFF} {
		w := newWorld(t, three, topology.SampleNodes(10))
		w.Topology.Policy.Rebalance = rebalance
		w.load["imap"], w.held = 9100, true
		want(t, w.run(2*Every), change{"mailbox", 2, 5})
		w.wantLimit(reasons.PoolOverloaded)
	}
}

func TestSickNodesShowTheirOverloadAndGrowNoPool(t *testing.T) {
	w := newWorld(t, three, topology.SampleNodes(10))
	w.run(firstFigures)
	nodes := w.with("imap")
	set := func(sick bool, load float64) {
		for _, id := range nodes {
			n := slice.Find(w.Nodes, (*v1.Node).GetId, id)
			node.Report(n, "imap").CheckFailed, node.Assignment(n, "imap").UnreadyTime = sick, nil
			if sick {
				node.Assignment(n, "imap").UnreadyTime = timestamppb.New(w.Now)
			}
			w.wrong[id] = sessions("imap", load)
		}
	}
	for _, step := range []struct {
		sick  bool
		load  float64
		limit string
	}{
		{true, 100, ""},
		{true, 4550, ""}, // one odd demand changes nothing
		{true, 4550, reasons.PoolWaits},
		{true, 2100, reasons.PoolWaits},
		{true, 2000, ""},
		{true, 4550, ""},
		{true, 4550, reasons.PoolWaits},
		{false, 4550, reasons.PoolWaits},
	} {
		set(step.sick, step.load)
		want(t, w.run(Every))
		w.wantLimit(step.limit)
	}
	w.held = true
	want(t, w.run(Every), change{"mailbox", 2, 5})
	w.wantLimit(reasons.PoolOverloaded)
}

func TestAnotherShrinkAfterDoesNotDelayALimit(t *testing.T) {
	w := newWorld(t, three, topology.SampleNodes(10))
	w.load["imap"], w.held = 9100, true
	w.run(startGrace)
	w.Topology = proto.CloneOf(w.Topology)
	for _, p := range w.Topology.GetPools() {
		if p.GetScale() != nil {
			p.GetScale().ShrinkAfter = durationpb.New(time.Hour)
		}
	}
	w.run(Every)
	w.wantLimit(reasons.PoolOverloaded)
}

func TestAPoolThatGetsItsNodesHasNoLimit(t *testing.T) {
	w := grown(t, three, 10)
	for range 10 {
		w.run(Every)
		w.wantLimit("")
	}
}

func TestANewLeaderKeepsALimitUntilItHasFigures(t *testing.T) {
	w := newWorld(t, three, topology.SampleNodes(6))
	w.load["imap"] = 9100
	w.run(time.Minute)
	w.wantLimit(reasons.PoolLacksNodes)
	w.scaler = Scaler{}
	for _, node := range w.with("imap") {
		w.wrong[node] = nil
	}
	w.run(3 * Every)
	w.wantLimit(reasons.PoolLacksNodes)
	clear(w.wrong)
	w.load["imap"] = 100
	w.run(2 * Every)
	w.wantLimit("")
}

func TestAReserveStopsShrinkingAndNoGrowth(t *testing.T) {
	w := grown(t, three, 9)
	w.load["imap"], w.reserve = 1000, true
	want(t, w.run(time.Hour))
	w.load["smtp-inbound"] = 100
	want(t, w.run(3*time.Minute), change{"mailbox", 5, 2}, change{"mx", 2, 5})
}

func TestAFigureOfOneNodeIsNeverConfirmed(t *testing.T) {
	type figure struct {
		value float64
		store string
	}
	for name, c := range map[string]struct {
		first, others     figure
		nodes             string
		likely, confirmed float64
	}{
		"without a store":           {figure{50000, ""}, figure{100, ""}, "3", 6200, 300},
		"only it names a store":     {figure{50000, "a"}, figure{100, ""}, "3", 6200, 300},
		"it names another store":    {figure{50000, "a"}, figure{100, "b"}, "3", 6100, 100},
		"only it names no store":    {figure{50000, ""}, figure{100, "b"}, "3", 6100, 100},
		"one of two for a store":    {figure{50000, "a"}, figure{100, "a"}, "2", 100, 100},
		"the only node":             {figure{50000, ""}, figure{}, "1", 6000, 0},
		"the only node, of a store": {figure{50000, "a"}, figure{}, "1", 6000, 0},
		"an absurd one":             {figure{5e9, ""}, figure{100, ""}, "3", 200, 200},
	} {
		w := newWorld(t, "pools:\n"+strings.Replace(mailbox, "min: 2", "min: "+c.nodes, 1), topology.SampleNodes(6))
		odd := w.with("imap")[0]
		d := DemandOf(w.Topology.GetPools()[0], w.Nodes, func(node string) []*v1.Figure {
			f := c.others
			if node == odd {
				f = c.first
			}
			return []*v1.Figure{{Service: "imap", Metric: "sessions", Value: f.value, Store: f.store}}
		})
		if d.Likely != c.likely || d.Confirmed != c.confirmed || d.Capped != (Report{odd, c.first.value}) {
			t.Errorf("%s: %+v", name, d)
		}
	}
}

func TestAPoolOfOneNodeReachesItsMaxOnlyWithASecondFigure(t *testing.T) {
	for most, changes := range map[string][]change{"2": {{"mailbox", 1, 2}}, "3": {{"mailbox", 1, 2}, {"mailbox", 2, 3}}} {
		w := newWorld(t, "pools:\n"+strings.Replace(mailbox, "min: 2, max: 6", "min: 1, max: "+most, 1), topology.SampleNodes(6))
		w.load["imap"] = 9100
		want(t, w.run(time.Minute), changes...)
	}
}

func TestEachReasonWithACappedLoadNamesTheNode(t *testing.T) {
	w := newWorld(t, strings.Replace(three, "max: 6", "max: 4", 1), topology.SampleNodes(9))
	odd := w.with("imap")[0]
	w.load["imap"], w.wrong[odd] = 3000, sessions("imap", 50000)
	w.run(time.Minute)
	s := w.size("mailbox")
	for _, r := range []*v1.Reason{s.GetReason(), s.GetLimit(), StopWarnings(w.Topology, w.Nodes, w.Nodes, w.figures(), w.with("imap")[1:2])[0]} {
		if r.GetArgs()["capped"] != odd || r.GetArgs()["reported"] != "50000" {
			t.Errorf("%v", r)
		}
	}
}
