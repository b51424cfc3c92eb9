package session

import (
	"testing"
	"time"

	"roster/integration/rig/fixture"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// weightAt returns the weight of imap that a hub tells a node, once it has planned. 0 means 100.
func weightAt(hub *Hub, node string) (weight uint32) {
	for range 3 {
		c := &agentSession{hub: hub, node: node}
		weight = c.ack(hub.commonNow(), hub.cfg.Machine.State().Node(node), 1).GetAck().GetWeights()["imap"]
		time.Sleep(time.Second)
	}
	return weight
}

func TestEveryMemberLowersTheWeightOfNodesThatTheRolloutDrainsLater(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		nodes := []string{"n-1", "n-2", "n-3", "n-4"}
		for _, id := range nodes {
			claims := fixture.Claims("imap")
			claims.BalancerAddress = ":7410"
			d.RegisterAs(id, fixture.Instance(id), claims)
		}
		d.Apply("name: all\npools: [{name: imap, services: [imap], all: true}]")
		for _, id := range nodes {
			d.Move(id, v1.Action_ACTION_START, "imap", "test", "imap")
			d.Obey(id)
		}
		follower := d.Follow()
		hubs := []*Hub{d.hub, newHub(t, d.Log, follower.Machine)}
		for _, hub := range hubs {
			go func() { _ = hub.cfg.Backends.Run(d.t.Context(), hub.cfg.Machine) }() // it returns only the error of its context
		}
		want := func(when string, leaves uint32) {
			t.Helper()
			follower.CatchUp()
			for _, hub := range hubs {
				if got, stays := weightAt(hub, "n-4"), weightAt(hub, "n-1"); got != leaves || stays != 0 {
					t.Errorf("%s: weights %d and %d, want %d and 0", when, got, stays, leaves)
				}
			}
		}
		want("before the change", 0)
		d.Apply("name: one\npools: [{name: imap, services: [imap], count: 1, nodes: [n-1]}]")
		want("three of four leave", 34)
		d.Move("n-2", v1.Action_ACTION_DRAIN, "imap", "test", "imap")
		want("two of three leave", 25)
		d.freeze("f-1", "all")
		want("frozen", 0)
		d.Must(&storev1.Command{Command: &storev1.Command_DeleteFreezes{DeleteFreezes: &storev1.DeleteFreezes{Id: "f-1"}}})
		d.Move("n-3", v1.Action_ACTION_DRAIN, "imap", "test", "imap")
		want("one of two leaves", 1)
	})
}

const withDrainIdle = "name: all\npools: [{name: imap, services: [imap], all: true}]\nservices: [{name: imap, drain_idle: 30s}]"

func TestAnAgentIsAskedForDrainIdle(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		d.Register("other", "imap")
		d.Apply(withDrainIdle)
		a := d.open(d.hub, hello("n", "imap"))
		a.welcomed()
		a.set()
		d.Move("n", v1.Action_ACTION_START, "imap", "test", "imap")
		a.set()
		d.Move("n", v1.Action_ACTION_DRAIN, "imap", "test", "imap")
		if got := a.set().GetAssignments()[0]; got.GetDrainIdle().AsDuration() != 30*time.Second {
			t.Error(got)
		}
	})
}
