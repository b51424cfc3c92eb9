package placement

import (
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// failCheck makes the first service of a node sick.
func (w *world) failCheck(id string) {
	n := w.node(id)
	n.Reports[0].CheckFailed, n.Assignments[0].UnreadyTime = true, timestamppb.New(w.now)
}

// assignWebDAV gives a node webdav as its only service, and reports that it serves.
func (w *world) assignWebDAV(id, pool string, wanted v1.Wanted) {
	w.node(id).Assignments = []*v1.Assignment{{Service: "webdav", Node: id, Pool: pool, Wanted: wanted, ChangeTime: timestamppb.New(w.now)}}
	w.report(w.node(id), "webdav", v1.ServiceState_SERVICE_STATE_SERVING)
}

func (w *world) expectStandIns(when, want string) {
	w.t.Helper()
	if got := standInsOf(w.place()); got != want {
		w.t.Fatalf("%s: stand-ins are %q, want %q", when, got, want)
	}
}

func TestTheStandInForASickMemberIsTheSameAfterItsDrainEnds(t *testing.T) {
	w := newWorld(t, topologyOf(where(count("files", 1, "webdav"), "id", "node-1")), plainNodes(3))
	w.failCheck("node-1")
	w.expectStandIns("no other node has the service", "node-2: webdav for files")
	w.assignWebDAV("node-3", "old", v1.Wanted_WANTED_DRAINING)
	w.expectStandIns("node-3 drains", "node-3: webdav for files")
	w.assignWebDAV("node-3", "files", v1.Wanted_WANTED_SERVING)
	w.expectStandIns("its drain has ended", "node-3: webdav for files")
	w.assignWebDAV("node-2", "old", v1.Wanted_WANTED_DRAINING)
	w.expectStandIns("node-2 drains too", "node-3: webdav for files")
	w.report(w.node("node-3"), "webdav", v1.ServiceState_SERVICE_STATE_STARTING)
	w.expectStandIns("node-3 opens its port again", "node-3: webdav for files")
	w.report(w.node("node-3"), "webdav", v1.ServiceState_SERVICE_STATE_FAILING)
	w.expectStandIns("node-3 fails", "node-2: webdav for files")
}

func TestTheStandInForASickMemberMeetsTheFloorOfItsZone(t *testing.T) {
	for _, overall := range []uint32{1, 2} {
		nodes := plainNodes(4)
		for i, zone := range []string{"a1", "b1", "b1", "a1"} {
			nodes[i].Zone = zone
		}
		w := newWorld(t, topologyOf(where(count("files", 2, "webdav"), "id", "node-1", "node-2")), nodes)
		w.floors["webdav"], w.parts = overall, []Part{{"webdav", in("zone", "a1"), 1}}
		w.assignWebDAV("node-3", "old", v1.Wanted_WANTED_SERVING)
		w.assignWebDAV("node-4", "old", v1.Wanted_WANTED_DRAINING)
		w.expectStandIns("all are healthy", "")
		w.failCheck("node-1")
		w.expectStandIns("the member in a1 is sick", "node-4: webdav for files")
	}
}

func TestTheStandInForASickMemberReachesItsStore(t *testing.T) {
	nodes := plainNodes(4)
	for i, store := range []string{"a", "b", "b", "a"} {
		node.Claim(nodes[i], "webdav").Storage = store
	}
	w := newWorld(t, topologyOf(where(count("a", 1, "webdav"), "id", "node-1"), where(count("b", 1, "webdav"), "id", "node-2")), nodes)
	w.floors["webdav"] = 2
	w.failCheck("node-1")
	w.assignWebDAV("node-3", "old", v1.Wanted_WANTED_DRAINING)
	w.expectStandIns("a node of the other store drains", "node-4: webdav for a")
	w.assignWebDAV("node-4", "old", v1.Wanted_WANTED_DRAINING)
	w.expectStandIns("a node of its store drains", "node-4: webdav for a")
}

func TestTheStandInForASickMemberCoversAllNodesOfItsServer(t *testing.T) {
	nodes := plainNodes(4)
	for _, n := range nodes[:2] {
		node.Claim(n, "webdav").Endpoints = []*v1.Endpoint{{Host: "192.0.2.1", Port: 443}}
	}
	w := newWorld(t, topologyOf(where(count("files", 2, "webdav"), "id", "node-1", "node-2")), nodes)
	w.floors["webdav"] = 1
	w.assignWebDAV("node-3", "old", v1.Wanted_WANTED_DRAINING)
	w.assignWebDAV("node-4", "old", v1.Wanted_WANTED_DRAINING)
	for _, id := range []string{"node-2", "node-1"} {
		w.failCheck(id)
		w.expectStandIns(id+" is sick", "node-3: webdav for files")
	}
}
