package scale

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/topology"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	mailbox = "  - {name: mailbox, services: [imap], scale: {metric: sessions, target: 2000, min: 2, max: 6}}\n"
	mx      = "  - {name: mx, services: [smtp-inbound], scale: {metric: sessions, target: 20, min: 2, max: 6}}\n"
	web     = "  - {name: web, services: [jmap], all: true, min: 2}\n"
	three   = "pools:\n" + mailbox + mx + web
)

func want(t *testing.T, got []change, wanted ...change) {
	t.Helper()
	if !slices.Equal(got, wanted) {
		t.Fatalf("changes %v, want %v", got, wanted)
	}
}

// grown returns a world whose pool mailbox has grown to five nodes.
func grown(t *testing.T, source string, nodes int) *world {
	t.Helper()
	w := newWorld(t, source, topology.SampleNodes(nodes))
	w.load["imap"] = 9100
	want(t, w.run(2*Every), change{"mailbox", 2, 5})
	return w
}

func TestAPoolGrowsFastAndShrinksSlowly(t *testing.T) {
	w := grown(t, three, 10)
	if args := w.size("mailbox").GetReason().GetArgs(); args["load"] != "9100" || args["target"] != "2000" || len(w.with("jmap")) != 3 {
		t.Fatalf("%v; jmap on %v", args, w.with("jmap"))
	}
	w.load["imap"] = 6000
	want(t, w.run(10*time.Minute))
	want(t, w.run(time.Minute), change{"mailbox", 5, 3})
}

// swing lets the load of imap change each minute between two values.
func (w *world) swing(length time.Duration, one, other float64) (changes []change) {
	for range length / time.Minute {
		w.load["imap"], one, other = one, other, one
		changes = append(changes, w.run(time.Minute)...)
	}
	return changes
}

func TestEachBurstIsGivenBackSoon(t *testing.T) {
	w := grown(t, three, 10)
	for range 5 {
		want(t, w.swing(12*time.Minute, 1000, 5500), change{"mailbox", 5, 3})
		w.load["imap"] = 9100
		want(t, w.run(time.Minute), change{"mailbox", 3, 5})
	}
}

func TestASmallSurplusStaysUnlessTheLoadIsSteady(t *testing.T) {
	w := grown(t, three, 10)
	want(t, w.swing(4*time.Hour, 7000, 7500))
	want(t, w.swing(2*time.Minute, 7000, 7500), change{"mailbox", 5, 4})

	w = grown(t, three, 10)
	want(t, w.swing(11*time.Minute, 7400, 7500), change{"mailbox", 5, 4})
	w.load["imap"] = 9100
	want(t, w.run(time.Minute), change{"mailbox", 4, 5})
	want(t, w.swing(3*time.Hour, 7400, 7500)) // the load has returned once
}

func TestTheNodesWithTheFewestSessionsLeave(t *testing.T) {
	w := grown(t, three, 10)
	nodes := w.with("imap")
	for i, value := range []float64{900, 700, 1000, 600, 1100} {
		w.wrong[nodes[i]] = sessions("imap", value)
	}
	want(t, w.run(11*time.Minute), change{"mailbox", 5, 3})
	if left := w.with("imap"); !slices.Equal(left, []string{nodes[0], nodes[2], nodes[4]}) {
		t.Errorf("of %v, %v are left", nodes, left)
	}
}

func TestFreeNodesComeFirstAndOnlyTheyDuringAnOrder(t *testing.T) {
	w := newWorld(t, strings.Replace(three, "all: true", "all: true, where: {region: c}", 1), topology.SampleNodes(10))
	before := w.with("jmap")
	w.load["imap"], w.keeps = 12000, reasons.New(reasons.SizesKept)
	want(t, w.run(time.Hour), change{"mailbox", 2, 4})
	if s := w.size("mailbox"); !slices.Equal(w.with("jmap"), before) || s.GetLimit().GetCode() != reasons.PoolWaits || s.GetMissing() != 0 {
		t.Fatalf("%v; jmap on %v", s, w.with("jmap"))
	}
	w.keeps = nil
	want(t, w.run(Every), change{"mailbox", 4, 6})
}

func TestGrowthThatNeedsApprovalIsNeverPartOfAnOrder(t *testing.T) {
	w := newWorld(t, "pools:\n"+mailbox+"policy: {rebalance: approve}", topology.SampleNodes(10))
	w.load["imap"], w.keeps = 9100, reasons.New(reasons.SizesKept)
	want(t, w.run(time.Hour))
}

func TestPoolsKeepWhatMinFloorsAndSurvivesNeed(t *testing.T) {
	for more, c := range map[string]struct {
		size    uint32
		refusal string
	}{
		"":                                   {4, reasons.PoolKeepsNodes},
		"services: [{name: jmap, floor: 3}]": {3, reasons.FloorAboveSlots},
	} {
		w := newWorld(t, three+more, topology.SampleNodes(8))
		w.load["imap"] = 11000
		want(t, w.run(time.Hour), change{"mailbox", 2, c.size})
		if s := w.size("mailbox"); s.GetMissing() != 6-c.size || s.GetLimit().GetDetails()[0].GetCode() != c.refusal {
			t.Errorf("with %q: %v", more, s)
		}
		w.load["imap"] = 5000
		if w.run(6 * time.Minute); w.size("mailbox").GetLimit() != nil {
			t.Errorf("after the peak: %v", w.size("mailbox"))
		}
	}
	w := newWorld(t, "pools:\n"+mailbox+"  - {name: web, services: [jmap], all: true}\nsurvives: {nodes: 1}", topology.SampleNodes(7))
	w.load["imap"] = 12000
	want(t, w.run(time.Hour), change{"mailbox", 2, 5})
	if s := w.size("mailbox"); s.GetLimit().GetDetails()[0].GetCode() != reasons.PromiseBroken {
		t.Errorf("%v", s)
	}
}

func TestPriorityDecidesAndEqualPoolsEndEquallyLoaded(t *testing.T) {
	for priority, sizes := range map[string][2]uint32{"0": {4, 4}, "1": {2, 6}, "-1": {6, 2}} {
		w := newWorld(t, strings.Replace(three, "name: mx,", "name: mx, priority: "+priority+",", 1), topology.SampleNodes(10))
		w.load["imap"] = 12000
		want(t, w.run(time.Minute), change{"mailbox", 2, 6})
		w.load["smtp-inbound"] = 120
		w.run(time.Minute)
		if got := [2]uint32{w.size("mailbox").GetSize(), w.size("mx").GetSize()}; got != sizes {
			t.Errorf("with priority %s: %v", priority, got)
		}
		want(t, w.run(3*time.Hour))
		if missing := w.size("mailbox").GetMissing() + w.size("mx").GetMissing(); missing != 4 {
			t.Errorf("with priority %s, %d nodes are missing", priority, missing)
		}
	}
}

func TestAnIdlePoolGivesItsNodesBeforeItWouldShrink(t *testing.T) {
	w := grown(t, strings.Replace(three, "name: mailbox,", "name: mailbox, priority: 1,", 1), 9)
	w.run(time.Hour)
	w.load["imap"], w.load["smtp-inbound"] = 1000, 100
	want(t, w.run(3*time.Minute), change{"mailbox", 5, 2}, change{"mx", 2, 5})
}

func TestDoubtNeverShrinksAPool(t *testing.T) {
	for name, doubt := range map[string]func(w *world, node string){
		"a lost node": func(w *world, node string) {
			w.edit(node, func(n *v1.Node) { n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_DOWN, timestamppb.New(w.Now) })
			w.load["imap"] = 10
		},
		"missing figures": func(w *world, node string) { w.wrong[node], w.load["imap"] = nil, 10 },
		"safe mode":       func(w *world, _ string) { w.keeps, w.load["imap"] = reasons.New(reasons.SizesKept), 10 },
		"a false zero":    func(w *world, node string) { w.wrong[node] = sessions("imap", 0) },
		"a negative one":  func(w *world, node string) { w.wrong[node] = sessions("imap", -1e6) },
		"not a number":    func(w *world, node string) { w.wrong[node] = sessions("imap", math.NaN()) },
	} {
		t.Run(name, func(t *testing.T) {
			w := grown(t, three, 10)
			doubt(w, w.with("imap")[0])
			want(t, w.run(2*time.Hour))
		})
	}
	w := grown(t, three, 9)
	w.load["imap"] = 10
	want(t, w.run(9*time.Minute))
	w.scaler, w.load["smtp-inbound"] = Scaler{}, 100 // a new leader
	want(t, w.run(55*time.Second))
}

func TestOneAgentNeitherTakesAPoolToItsMaxNorShrinksAnother(t *testing.T) {
	for _, value := range []float64{7000, 1e5, 1e6, 1e18, math.Inf(1)} {
		w := newWorld(t, strings.Replace(three, "max: 6", "max: 4", 1), topology.SampleNodes(9))
		w.load["imap"], w.load["smtp-inbound"] = 3000, 80
		w.run(time.Hour)
		w.wrong[w.with("imap")[0]] = sessions("imap", value)
		if w.run(time.Hour); w.size("mailbox").GetSize() > 3 || w.size("mx").GetSize() != 4 {
			t.Errorf("with %g: %v", value, w.changes)
		}
	}
}

// In the test above, each of the two rules is enough. Here each one must work alone.
func TestAFigureThatNoOtherNodeConfirmsGetsOnlyFreeNodesBelowTheMax(t *testing.T) {
	for name, c := range map[string]struct {
		most  string
		nodes int
		want  uint32
	}{"free nodes": {"max: 4", 12, 3}, "no free node": {"max: 6", 6, 2}} {
		w := newWorld(t, "pools:\n"+strings.Replace(mailbox, "max: 6", c.most, 1)+mx, topology.SampleNodes(c.nodes))
		w.load["imap"], w.load["smtp-inbound"] = 3000, 80
		w.run(time.Hour)
		w.wrong[w.with("imap")[0]] = sessions("imap", 7000)
		if w.run(time.Hour); w.size("mailbox").GetSize() != c.want || w.size("mx").GetSize() != 4 {
			t.Errorf("%s: %v", name, w.changes)
		}
	}
}

func TestLocalMailboxesStayWhereTheyAre(t *testing.T) {
	nodes := topology.SampleNodes(6)
	for _, n := range nodes {
		node.Claim(n, "imap").Storage = node.Local
	}
	w := newWorld(t, "pools:\n"+mailbox, nodes)
	w.load["imap"] = 9100
	w.run(time.Minute)
	before := w.with("imap")
	w.load["imap"] = 0
	if want(t, w.run(time.Hour)); !slices.Equal(w.with("imap"), before) {
		t.Errorf("imap moved from %v to %v", before, w.with("imap"))
	}
}

func TestSharedStoresAndDaemonsCountOnce(t *testing.T) {
	for metric, c := range map[string]struct {
		store string
		total float64
	}{"queue": {"db", 30}, "cpu": {"", 60}, "sessions": {"", 120}} {
		w := newWorld(t, "pools: [{name: mx, services: [smtp], scale: {metric: "+metric+", target: 50, min: 2, max: 5}}]", topology.SampleNodes(5))
		for _, n := range w.Nodes {
			node.Claim(n, "smtp-inbound").Daemon, node.Claim(n, "smtp-outbound").Daemon = "postfix", "postfix"
		}
		d := DemandOf(w.Topology.GetPools()[0], w.Nodes, func(string) []*v1.Figure {
			return []*v1.Figure{{Service: "smtp-inbound", Metric: metric, Value: 30, Store: c.store}, {Service: "smtp-outbound", Metric: metric, Value: 30, Store: c.store}}
		})
		if d != (Demand{Likely: c.total, Confirmed: c.total, Most: c.total, Complete: true, Ready: 2, Weight: 2}) {
			t.Errorf("%s: %+v", metric, d)
		}
	}
}

func TestALossThatOverloadsTheOthersGetsAWarning(t *testing.T) {
	w := grown(t, three, 10)
	stopped := StopWarnings(w.Topology, w.Nodes, w.Nodes, w.figures(), w.with("imap")[:1])
	if len(stopped) != 1 || stopped[0].GetArgs()["percent"] != "114" || len(LossWarnings(w.Topology, w.Nodes, w.figures())) != 3 {
		t.Errorf("%v and %v", stopped, LossWarnings(w.Topology, w.Nodes, w.figures()))
	}
	w.load["imap"] = 8000
	if stopped := StopWarnings(w.Topology, w.Nodes, w.Nodes, w.figures(), w.with("imap")[:1]); len(stopped) != 0 {
		t.Errorf("at the target: %v", stopped)
	}
	w.wrong[w.with("imap")[1]] = nil
	if stopped := StopWarnings(w.Topology, w.Nodes, w.Nodes, w.figures(), w.with("imap")[:1]); len(stopped) != 1 || stopped[0].GetCode() != reasons.LoadUnknown {
		t.Errorf("without a figure: %v", stopped)
	}
}
