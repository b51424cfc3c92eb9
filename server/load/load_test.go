package load

import (
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
)

var began = time.Date(2026, 5, 4, 0, 0, 0, 0, time.UTC)

// clusterWith returns a pool of nodes on which imap is ready.
func clusterWith(nodes int) Cluster {
	c := Cluster{Pools: []*v1.Pool{{Name: "mailbox", Services: []string{"imap"}, Size: &v1.Pool_Scale{Scale: &v1.Scale{Metric: "sessions", Target: 2000}}}}}
	for i := range nodes {
		c.Nodes = append(c.Nodes, &v1.Node{
			Id: fmt.Sprintf("n%04d", i), State: v1.NodeState_NODE_STATE_UP, Capacity: 100,
			Assignments: []*v1.Assignment{{Service: "imap", Pool: "mailbox", Wanted: v1.Wanted_WANTED_SERVING}},
			Reports:     []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}},
		})
	}
	return c
}

func imap(metric string, value float64) *v1.Figure {
	return &v1.Figure{Service: "imap", Metric: metric, Value: value}
}

func put(b *Board, n *v1.Node, now time.Time, figures ...*v1.Figure) {
	b.Put([]*peerv1.NodeFigures{{Node: n.GetId(), Figures: figures}}, now)
}

func last(length time.Duration) *v1.ListLoadRequest {
	return &v1.ListLoadRequest{HistoryDuration: durationpb.New(length)}
}

func TestNonsenseIsLeftOutAndTheRestIsKept(t *testing.T) {
	good := []*v1.Figure{imap("sessions", 7), {Service: "imap", Metric: "queue", Value: 1, Store: "db"}}
	beat := func(figures ...*v1.Figure) *v1.Heartbeat {
		return &v1.Heartbeat{Reports: []*v1.ServiceReport{{Service: "imap"}}, Figures: &v1.Figures{Figures: figures}}
	}
	for _, wrong := range []*v1.Figure{
		imap("cpu", math.NaN()), imap("cpu", 101), imap("connections", math.Inf(1)), imap("connections", -1), imap("own", 1e16), imap("sessions", 8),
		imap("", 1), imap("a\nb", 1), imap("session", 1), imap(strings.Repeat("x", 1<<20), 1), {Service: "pop3", Metric: "cpu"}, nil,
		{Service: "imap", Metric: "own", Store: "\x1b[2J"}, {Service: "imap", Metric: "own", Store: strings.Repeat("x", 200)}, {Service: "imap", Metric: "cpu", Store: "db"},
	} {
		for _, before := range [][]*v1.Figure{nil, good} {
			if got := Accept(beat(good[0], wrong, good[1]), before); !slices.Equal(got, good) {
				t.Errorf("with %.80v: %.200v", wrong, got)
			}
		}
	}
	var many []*v1.Figure
	for i := range 10_000 {
		many = append(many, imap(fmt.Sprint("own", i), 1))
	}
	if got := Accept(beat(many...), nil); len(got) != 8 {
		t.Errorf("%d own metrics were accepted", len(got))
	}
}

func TestACappedFigureIsNamedAndCountsInTheTotals(t *testing.T) {
	b, c := NewBoard(2*time.Second), clusterWith(2)
	c.Sizes = []*v1.PoolSize{{Pool: "mailbox", Size: 2}}
	put(b, c.Nodes[0], began, imap("sessions", 100))
	put(b, c.Nodes[1], began, imap("sessions", 50000))
	b.Sample(c, began)
	pool, capped := b.Totals(c, last(0), began).GetPools()[0], b.Scaled().GetCapped()
	if args := pool.GetCapped().GetArgs(); args["node"] != "n0001" || args["load"] != "6100" || pool.GetSeries()[0].GetValue() != 50100 || len(capped) != 1 {
		t.Errorf("%v; for status: %v", pool, capped)
	}
}

func TestOnlyFreshFiguresOfReadyServicesCount(t *testing.T) {
	b, c := NewBoard(2*time.Second), clusterWith(5)
	c.Nodes[1].Reports[0].CheckFailed = true
	c.Nodes[2].Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING
	now := began.Add(16 * time.Second)
	put(b, c.Nodes[3], began, imap("sessions", 1000))
	put(b, c.Nodes[4], now, imap("cpu", 50))
	for _, n := range c.Nodes[:3] {
		put(b, n, now, imap("sessions", 10))
	}
	put(b, c.Nodes[0], now.Add(-time.Second), imap("sessions", 99)) // from the agent's previous member
	want := &v1.PoolLoad{
		Pool: "mailbox", Services: []string{"imap"}, Size: 4, ReadyNodes: 3, Scale: c.Pools[0].GetScale(), TotalTarget: 6000, NodesWithoutMetric: []string{"n0003", "n0004"},
		Series: []*v1.Series{{Metric: "sessions", Value: new(10.0), Nodes: 1}, {Metric: "cpu", Value: new(50.0), Nodes: 1}},
	}
	if load := b.Totals(c, nil, now); !proto.Equal(load.GetPools()[0], want) || !slices.Equal(load.GetNodesWithoutFigures(), []string{"n0003"}) {
		t.Errorf("got %v", load)
	}
	if nodes := slices.Collect(b.Nodes(c.Nodes, nil, now)); len(nodes) != 3 || nodes[1].GetSeries() != nil {
		t.Errorf("got %v", nodes)
	}
}

func TestTheHistoryHasADayWithItsGaps(t *testing.T) {
	b, c, now := NewBoard(2*time.Second), clusterWith(1), began
	for ; now.Before(began.Add(30 * time.Hour)); now = now.Add(10 * time.Second) {
		if hour := now.Sub(began) / time.Hour; hour != 20 {
			put(b, c.Nodes[0], now, imap("sessions", float64(hour)+0.1))
		}
		b.Sample(c, now)
	}
	load := b.Totals(c, last(100*time.Hour), now)
	spans, sizes := load.GetServices()[0].GetSeries()[0].GetHistory(), load.GetPools()[0].GetSizeHistory()
	if len(spans) != 2 || !spans[0].GetStartTime().AsTime().Equal(began.Add(6*time.Hour)) || spans[0].GetValues()[0] != 6.1 ||
		!spans[1].GetStartTime().AsTime().Equal(began.Add(21*time.Hour)) || len(spans[1].GetValues()) != 9*60 || len(sizes) != 1 || len(sizes[0].GetValues()) != 1440 {
		t.Errorf("%d spans: %.300v", len(spans), spans)
	}
	if start := load.GetHistoryStartTime().AsTime(); start.Sub(began).Truncate(time.Hour) != 6*time.Hour {
		t.Errorf("it begins at %v", start)
	}
	hour := b.Totals(c, &v1.ListLoadRequest{HistoryDuration: durationpb.New(time.Hour), StepDuration: durationpb.New(30 * time.Minute)}, now)
	if values := hour.GetPools()[0].GetSeries()[0].GetHistory()[0].GetValues(); !slices.Equal(values, []float64{29.1, 29.1}) {
		t.Errorf("the last hour is %v", values)
	}
	// The clock is set back.
	now = now.Add(-2 * time.Hour)
	b.Sample(c, now)
	spans = b.Totals(c, last(24*time.Hour), now).GetPools()[0].GetSizeHistory()
	if span := spans[len(spans)-1]; span.GetStartTime().AsTime().Add(time.Duration(len(span.GetValues())-1) * time.Minute).After(now) {
		t.Error("the history has values in the future")
	}
}

func TestTheHistoryIsBoundedWhateverNamesAgentsSend(t *testing.T) {
	heap := func() uint64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	b, c, now := NewBoard(2*time.Second), clusterWith(5000), began
	before := heap()
	for round := range 140 {
		now = now.Add(time.Minute)
		for i, n := range c.Nodes {
			if round < 12 || i < 10 {
				put(b, n, now, imap("sessions", 1), imap("usual", 1), imap(fmt.Sprint("a", round, "-", i), 1), imap(fmt.Sprint("b", round, "-", i), 1))
			}
		}
		if round == 12 {
			t.Logf("%d series of nodes take %d MB", b.history.nodeSeries, (heap()-before)>>20)
			c.Nodes = c.Nodes[:10]
		}
		if b.Sample(c, now); b.history.nodeSeries > maxNodeSeries || len(b.history.totals) > maxTotals {
			t.Fatalf("%d series of nodes, %d totals", b.history.nodeSeries, len(b.history.totals))
		}
	}
	if len(b.history.nodes) != 10 {
		t.Errorf("it keeps %d nodes", len(b.history.nodes))
	}
	present := b.Totals(c, nil, now).GetServices()[0].GetSeries()
	if len(present) != 1+maxOwnMetrics || !slices.ContainsFunc(present, func(s *v1.Series) bool { return s.GetMetric() == "usual" }) {
		t.Errorf("the totals are %v", present)
	}
	if load := b.Totals(c, last(24*time.Hour), now); len(load.GetServices()[0].GetSeries()[0].GetHistory()) != 1 || proto.Size(load) > 2<<20 {
		t.Errorf("an answer of %d bytes", proto.Size(load))
	}
}
