package whatif

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/rollout"
	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

func topologyFrom(t *testing.T, text string) *v1.Topology {
	t.Helper()
	top, err := topology.Parse("test.yaml", []byte("name: test\n"+text))
	if err != nil {
		t.Fatal(err)
	}
	return top
}

// fourServeIMAP returns a cluster of five nodes, of which four serve imap.
func fourServeIMAP(t *testing.T) *Cluster {
	t.Helper()
	c, err := Offline(topology.SampleNodes(5), topologyFrom(t, "pools: [{name: imap, services: [imap], count: 4}]"), midday)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestAPlanSaysHowLongItTakesAtMost(t *testing.T) {
	const drain = 5*time.Second + 10*time.Minute + rollout.StopGrace
	const one = "pools: [{name: imap, services: [imap], count: 1}]\n"
	for text, want := range map[string]time.Duration{
		"pools: [{name: imap, services: [imap], count: 4}]": 0,
		"pools: [{name: imap, services: [imap], count: 5}]": rollout.StartDeadline,
		one:                                3 * drain,
		one + "policy: {max_moving: 100%}": drain,
		// A busy session can need the whole drain_timeout.
		one + "policy: {max_moving: 100%}\nservices: [{name: imap, drain_idle: 30s}]":                    drain,
		one + "policy: {max_moving: 100%, drain_delay: 0s}\nservices: [{name: imap, drain_timeout: 1m}]": time.Minute + rollout.StopGrace,
		one + "policy: {max_moving: 100%, rollout: {canary: 1, bake: 1h}}":                               2*drain + time.Hour,
	} {
		plan, err := fourServeIMAP(t).Plan(topologyFrom(t, text))
		if got := plan.GetMaxDuration(); err != nil || got.AsDuration() != want || want == 0 && got != nil {
			t.Errorf("%s: %v, want %v; error %v", text, got.AsDuration(), want, err)
		}
	}
}

func TestPlansUseTheTimeThatAStartTakesOnItsNode(t *testing.T) {
	c := fourServeIMAP(t)
	spare := c.Nodes[slices.IndexFunc(c.Nodes, func(n *v1.Node) bool { return len(n.GetAssignments()) == 0 })]
	spare.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED, StartDuration: durationpb.New(80 * time.Second)}}
	plan, err := c.Plan(topologyFrom(t, "pools: [{name: imap, services: [imap], count: 5}]"))
	if err != nil {
		t.Fatal(err)
	}
	expected, longest := plan.GetExpectedDuration().AsDuration(), plan.GetMaxDuration().AsDuration()
	if move := plan.GetWaves()[0].GetMoves()[0]; expected != 80*time.Second || longest != 110*time.Second || move.GetTimeout().AsDuration() != longest {
		t.Errorf("the plan expects %s and allows %s, with the move %v", expected, longest, move)
	}
}

func TestSurviveSaysHowLongALossInterruptsAService(t *testing.T) {
	for start, want := range map[time.Duration]time.Duration{0: 15 * time.Second, 80 * time.Second: 90 * time.Second} {
		c, err := Offline(topology.SampleNodes(2), topologyFrom(t, "pools: [{name: imap, services: [imap], count: 1}]\npolicy: {down_after: 10s}"), midday)
		if err != nil {
			t.Fatal(err)
		}
		spare := c.Nodes[slices.IndexFunc(c.Nodes, func(n *v1.Node) bool { return len(n.GetAssignments()) == 0 })]
		spare.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED, StartDuration: durationpb.New(start)}}
		if loss := c.Survive(SurviveOptions{}).GetFatalAtOnce()[0]; loss.GetOutageDuration().AsDuration() != want {
			t.Errorf("with a start of %s: %v, want %s", start, loss, want)
		}
	}
}
