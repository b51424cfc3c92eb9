package leader

import (
	"testing"
	"time"

	"roster/integration/rig/fixture"
	"roster/internal/node"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
)

// closePorts tells the leader that the port of a service refuses a member.
func (w *world) closePorts(service string, ids ...string) {
	for _, id := range ids {
		w.view.RecordClosedPorts(&peerv1.ClosedPorts{Node: id, Instance: fixture.Instance(id), Services: []string{service}})
	}
}

// killWithAgent kills hosts whose connections are closed, and waits as members do.
func (w *world) killWithAgent(ids ...string) {
	w.kill(ids...)
	for _, id := range ids {
		w.view.Ended("m1", id)
	}
	w.run(time.Second)
}

func TestAFloorIsRepairedBeforeNodesWithClosedPortsAreDown(t *testing.T) {
	inWorld(t, example(t, "service-specific"), func(w *world) {
		before, both := w.sets(), servingNodes(w)
		w.killWithAgent(both...)
		w.closePorts("webdav", both...)
		w.must("webdav has a stand-in", time.Minute, w.floorsMet)
		if w.state(both[0]) == isDown || w.state(both[1]) == isDown {
			t.Errorf("the repair waited for down_after:\n%s", w.story())
		}
		from := len(w.history)
		w.restore(both...)
		w.must("all is as it was", 10*time.Minute, func() bool { return w.sets() == before })
		if starts := w.count(from, v1.Action_ACTION_START, nil); starts > 0 {
			t.Errorf("%d more starts after the return:\n%s", starts, w.story())
		}
	})
}

func TestClosedPortsAreIgnoredIfTheAgentIsBackOrManyNodesAreLost(t *testing.T) {
	inWorld(t, spare, func(w *world) {
		w.closePorts("imap", w.serving("imap")...)
		w.quiet("their agents are connected", 5*time.Second)

		imap := w.serving("imap")
		w.killWithAgent(append(w.serving("jmap"), imap...)...)
		w.closePorts("imap", imap...)
		w.run(5 * time.Second)
		for _, id := range imap {
			if node.Report(w.Machine.State().Node(id), "imap").GetPortClosed() {
				t.Errorf("the loss of these nodes would begin safe mode, and yet the port of %s counts as closed", id)
			}
		}
		w.must("safe mode begins", time.Minute, func() bool { return w.Machine.State().SafeMode() != nil })
	})
}
