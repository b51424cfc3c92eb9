package placement

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/eligible"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// withoutItsOnlyNode returns a cluster whose only node for webdav is down. The other two nodes serve imap,
// from a daemon with the given name. That of webdav is called "files".
func withoutItsOnlyNode(t *testing.T, daemon string) *world {
	nodes := plainNodes(3)
	for _, n := range nodes {
		node.Claim(n, "webdav").Daemon, node.Claim(n, "imap").Daemon = "files", daemon
	}
	w := newWorld(t, topologyOf(count("files", 1, "webdav"), count("mail", 2, "imap")), nodes)
	w.kill("node-1")
	return w
}

// failStart lets webdav fail on a node for down_after.
func (w *world) failStart(id string) {
	w.report(w.node(id), "webdav", v1.ServiceState_SERVICE_STATE_FAILING)
	w.pass(10 * time.Second)
}

func (w *world) addBackoff(id, service, code string) {
	n := w.node(id)
	n.Backoffs = append(n.Backoffs, &v1.Backoff{Service: service, Failures: 1, LastFailureTime: timestamppb.New(w.now), Reason: reasons.New(code)})
}

func TestAFailingStandInStaysUntilAnotherHasWorkedForAWhile(t *testing.T) {
	const both = "node-2: webdav for files; node-3: webdav for files"
	w := withoutItsOnlyNode(t, "mail")
	w.step()
	w.expectStandIns("one starts", "node-2: webdav for files")
	w.report(w.node("node-2"), "webdav", v1.ServiceState_SERVICE_STATE_FAILING)
	w.expectStandIns("its start has just failed", both)
	w.pass(10 * time.Second)
	w.expectStandIns("after down_after", both)
	w.step()
	w.failStart("node-3")
	w.expectStandIns("both fail", both)
	if target := w.step(); len(target.Shortages) != 1 {
		t.Errorf("shortages are %v", target.Shortages)
	}
	w.report(w.node("node-3"), "webdav", v1.ServiceState_SERVICE_STATE_SERVING)
	w.expectStandIns("one has just recovered", both)
	w.pass(time.Minute)
	w.expectStandIns("after return_after", "node-3: webdav for files")
}

func TestAStartThatMayEndTheNodesOwnServicesIsNotRepeatedBeforeItsBackoffEnds(t *testing.T) {
	w := withoutItsOnlyNode(t, "files")
	w.step()
	w.failStart("node-2")
	w.expectStandIns("the first one fails", "node-3: webdav for files")
	w.step()
	w.failStart("node-3")
	w.expectStandIns("both have failed", "node-3: webdav for files")
	target := w.step()
	if len(target.Shortages) != 1 || target.Shortages[0].GetReason().GetDetails()[0].GetCode() != eligible.FailedLately.String() {
		t.Errorf("shortages are %v", target.Shortages)
	}
	w.pass(5 * time.Minute)
	w.expectStandIns("the backoff has ended", "node-2: webdav for files")
}

func TestBelowAFloorABackoffOnlyOrdersTheNodes(t *testing.T) {
	for daemon, code := range map[string]string{"mail": reasons.ServiceFails, "files": reasons.ServiceCheckFails} {
		w := withoutItsOnlyNode(t, daemon)
		w.addBackoff("node-2", "webdav", code)
		w.expectStandIns("one is in backoff", "node-3: webdav for files")
		w.addBackoff("node-3", "webdav", code)
		w.expectStandIns("both are", "node-2: webdav for files")
	}
}

func TestABackoffStopsNoServiceThatWorks(t *testing.T) {
	for _, unified := range []*v1.Pool{all("unified", "imap", "webdav"), count("unified", 3, "imap", "webdav")} {
		w := newWorld(t, topologyOf(count("files", 1, "webdav"), count("mail", 2, "imap")), plainNodes(3))
		w.addBackoff("node-3", "webdav", reasons.ServiceFails)
		w.top.Pools = []*v1.Pool{unified}
		w.step()
		w.expectStandIns("during the backoff", "node-3: imap for unified")
		w.pass(5 * time.Minute)
		if got := slots(w.step()); got != "unified: node-1 node-2 node-3" {
			t.Errorf("after the backoff, the slots are %s", got)
		}
	}
}

// twoStores returns a cluster with one node for webdav on each of two stores. node-3 and node-4 serve imap,
// and reach the stores b and a.
func twoStores(t *testing.T) *world {
	nodes := plainNodes(4)
	for i, store := range []string{"a", "b", "b", "a"} {
		node.Claim(nodes[i], "webdav").Storage = store
	}
	a, b := where(count("a", 1, "webdav"), "id", "node-1"), where(count("b", 1, "webdav"), "id", "node-2")
	return newWorld(t, topologyOf(a, b, count("mail", 2, "imap")), nodes)
}

func TestEachStoreHasAFloorOfOne(t *testing.T) {
	w := twoStores(t)
	w.kill("node-1")
	w.expectStandIns("store a has no node", "node-4: webdav for a")
	w.floors["webdav"] = 0
	w.expectStandIns("the service has no floor", "")
}

func TestANodeWhoseDaemonRunsStandsInBeforeAColdOne(t *testing.T) {
	nodes := plainNodes(3)
	nodes[2].Region, nodes[2].Zone = "b", "b1"
	for _, n := range nodes {
		for _, claim := range n.GetClaims().GetServices() {
			claim.Daemon, claim.ChangeMode = "mail", v1.ChangeMode_CHANGE_MODE_LIVE
		}
	}
	shared := where(count("shared", 1, "imap"), "id", "node-3")
	shared.Shared = true
	w := newWorld(t, topologyOf(count("files", 1, "webdav"), shared), nodes)
	w.kill("node-1")
	w.expectStandIns("node-2 is nearer, and runs nothing", "node-3: webdav for files")
}

func TestAQuickSpareStandsInBeforeOneThatStartsSlowly(t *testing.T) {
	nodes := plainNodes(3)
	nodes[2].Region, nodes[2].Zone = "b", "b1"
	w := newWorld(t, topologyOf(count("files", 1, "webdav")), nodes)
	w.node("node-2").Reports = []*v1.ServiceReport{
		{Service: "webdav", State: v1.ServiceState_SERVICE_STATE_STOPPED, StartDuration: durationpb.New(80 * time.Second)},
	}
	w.kill("node-1")
	w.expectStandIns("node-2 is nearer, and needs 80 s", "node-3: webdav for files")
}

func TestANodeThatRunsOnlyATaskReplacesALostRegionBeforeColdSpares(t *testing.T) {
	var nodes []*v1.Node
	for _, id := range []string{"a-1", "b-2", "c-3", "c-4", "b-5", "c-6", "a-7"} {
		n := newNode("mail"+id[1:], id[:1], "")
		n.Claims.Services = append(n.Claims.Services, &v1.ServiceClaim{Name: "indexing", Task: true})
		for _, claim := range n.GetClaims().GetServices() {
			claim.Daemon, claim.ChangeMode = "stalwart", v1.ChangeMode_CHANGE_MODE_LIVE
		}
		nodes = append(nodes, n)
	}
	index := where(count("index", 1, "indexing"), "id", "mail-7")
	index.Shared = true
	w := newWorld(t, topologyOf(spread(count("mail", 3, "imap", "jmap"), "region"), index), nodes)
	w.kill("mail-2", "mail-5")
	w.expectStandIns("region b is lost", "mail-7: imap for mail; mail-7: jmap for mail")
}

func TestClientsWithoutANodeDoNotWaitLongForOneStart(t *testing.T) {
	w := withoutItsOnlyNode(t, "mail")
	w.step()
	w.report(w.node("node-2"), "webdav", v1.ServiceState_SERVICE_STATE_STARTING)
	w.pass(9 * time.Second)
	w.expectStandIns("the start may be about to end", "node-2: webdav for files")
	w.pass(time.Second)
	w.expectStandIns("it is slow", "node-2: webdav for files; node-3: webdav for files")
}
