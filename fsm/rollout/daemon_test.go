package rollout

import (
	"testing"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

// split divides the four nodes of one pool between two pools. The first pool also
// gets a new service. Each daemon starts a service, stops one, or both.
func split(t *testing.T, nodes []*v1.Node, percent uint32) *cluster {
	t.Helper()
	c := running(t, nodes, topologyOf(all("all", "imap", "jmap", "webdav")))
	for _, n := range c.nodes {
		for i, r := range n.Reports {
			r.Sessions = new(uint32(i + 1)) // imap 1, jmap 2, webdav 3
		}
	}
	c.adopt(moving(topologyOf(
		only(count("mailbox", 2, "imap", "smtp-inbound"), "node-1", "node-2"),
		only(count("web", 2, "jmap", "webdav"), "node-3", "node-4"),
	), percent))
	return c
}

func TestADaemonRestartsOnceForAllThatARolloutBeginsAndEndsThere(t *testing.T) {
	for name, group := range map[string]func([]*v1.Node, ...string) []*v1.Node{"overlap": overlapping, "restart": grouped} {
		for _, percent := range []uint32{25, 100} {
			c := split(t, group(nodesOf(4)), percent)
			restarts := map[string]*v1.DaemonRestart{}
			for _, w := range Plan(c.view()).Waves {
				for _, r := range w.Restarts {
					if restarts[r.Node] != nil {
						t.Errorf("%s, %d %%: %s restarts twice: %v, %v", name, percent, r.Node, restarts[r.Node], r)
					}
					restarts[r.Node] = r
				}
			}
			for node, want := range map[string]*v1.DaemonRestart{
				"node-1": {Services: []string{"imap"}, Sessions: proto.Uint32(1)},
				"node-2": {Services: []string{"imap"}, Sessions: proto.Uint32(1)},
				"node-3": {Services: []string{"jmap", "webdav"}, Sessions: proto.Uint32(5)},
				"node-4": {Services: []string{"jmap", "webdav"}, Sessions: proto.Uint32(5)},
			} {
				want.Node, want.Daemon, want.Overlap = node, "stalwart", name == "overlap"
				if !proto.Equal(restarts[node], want) {
					t.Errorf("%s, %d %%: the restart is %v, want %v", name, percent, restarts[node], want)
				}
			}
			c.mustBeDone(c.run())
		}
	}
}

func TestNothingRestartsWhereAServiceChangesWithoutItsDaemon(t *testing.T) {
	nodes := overlapping(nodesOf(4))
	for _, n := range nodes {
		for _, claim := range n.Claims.Services {
			claim.ChangeMode = v1.ChangeMode_CHANGE_MODE_GATE
		}
	}
	c := split(t, nodes, 100)
	for _, w := range Plan(c.view()).Waves {
		if len(w.Restarts) > 0 {
			t.Errorf("%s restarts %v", write(w.Moves), w.Restarts)
		}
	}
	c.mustBeDone(c.run())
}

// One node is enough if a second process takes over, because imap stays ready. A
// restart would break the floor.
func TestEveryOtherServiceStaysReadyWhileProcessesOverlap(t *testing.T) {
	c := running(t, overlapping(nodesOf(1)), topologyOf(count("mail", 1, "imap")))
	c.adopt(topologyOf(count("mail", 1, "imap", "jmap")))
	c.expect("start jmap node-1")
	if got := c.readyNow()["imap"]; got != 1 {
		t.Errorf("%d nodes are ready for imap", got)
	}
	c.finish()
	c.mustBeDone(c.expect(""))
}

func TestOnlyARepairExchangesADaemonOfWhichAServiceDrains(t *testing.T) {
	draining := func() *cluster {
		c := running(t, overlapping(nodesOf(3)), topologyOf(only(count("mail", 2, "imap"), "node-1", "node-2"), only(count("web", 1, "jmap"), "node-3")))
		c.adopt(topologyOf(only(count("mail", 1, "imap"), "node-2"), only(count("web", 1, "jmap"), "node-3")))
		c.expect("drain imap node-1")
		return c
	}
	c := draining()
	c.adopt(topologyOf(only(count("mail", 1, "imap"), "node-2"), only(count("web", 2, "jmap"), "node-1", "node-3")))
	c.expect("")
	c.finish()
	c.expect("stop imap node-1, start jmap node-1")

	c = draining()
	c.fail("node-3")
	mustCause(t, c.stepToward(targetOf("mail: node-2", "web: node-3", "jmap for web: node-1"), "start jmap node-1"), repair)
}

func TestAServiceWithQueuedMessagesIsNotStopped(t *testing.T) {
	c := running(t, nodesOf(2), topologyOf(count("out", 2, "smtp-outbound")))
	c.adopt(topologyOf(only(count("out", 1, "smtp-outbound"), "node-1")))
	c.expect("drain smtp-outbound node-2")
	queue := c.node("node-2").Reports[0]
	queue.QueuedMessages = proto.Uint32(12)
	c.now = c.now.Add(c.bound + StopGrace)
	mustWaitFor(t, c.expect(""), "SERVICE_QUEUED messages=12 node=node-2 service=smtp-outbound")
	// Other moves do not wait for the queued messages.
	c.adopt(topologyOf(only(count("out", 1, "smtp-outbound"), "node-1"), count("mail", 1, "imap")))
	c.expect("start imap node-2")
	c.finish()
	c.expect("stop smtp-outbound node-2")
}

func TestAServiceThatFailsWithQueuedMessagesDrainsBeforeItIsStopped(t *testing.T) {
	c := running(t, nodesOf(2), topologyOf(count("out", 2, "smtp-outbound")))
	c.noFailures = false
	n := c.node("node-2")
	c.report(n, "smtp-outbound", v1.ServiceState_SERVICE_STATE_FAILING)
	n.Reports[0].QueuedMessages = proto.Uint32(1)
	c.now = c.now.Add(StartDeadline)
	c.adopt(topologyOf(only(count("out", 1, "smtp-outbound"), "node-1")))
	c.expect("drain smtp-outbound node-2")
	c.expect("")
	n.Reports[0].QueuedMessages = nil
	c.expect("stop smtp-outbound node-2")
}
