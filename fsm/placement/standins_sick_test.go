package placement

import (
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

func TestTheStandInForASickMemberIsTheSameAfterItsDrainEnds(t *testing.T) {
	w := newWorld(t, topologyOf(where(count("files", 1, "webdav"), "id", "node-1")), plainNodes(3))
	sick := w.node("node-1")
	sick.Reports[0].CheckFailed, sick.Assignments[0].UnreadyTime = true, timestamppb.New(w.now)
	expect := func(when, want string) {
		t.Helper()
		if got := standInsOf(w.place()); got != want {
			t.Errorf("%s: stand-ins are %q, want %q", when, got, want)
		}
	}
	assign := func(id, pool string, wanted v1.Wanted) {
		w.node(id).Assignments = []*v1.Assignment{{Service: "webdav", Node: id, Pool: pool, Wanted: wanted, ChangeTime: timestamppb.New(w.now)}}
		w.report(w.node(id), "webdav", v1.ServiceState_SERVICE_STATE_SERVING)
	}
	expect("no other node has the service", "")
	assign("node-3", "old", v1.Wanted_WANTED_DRAINING)
	expect("node-3 drains", "node-3: webdav for files")
	assign("node-3", "files", v1.Wanted_WANTED_SERVING)
	expect("its drain has ended", "node-3: webdav for files")
	assign("node-2", "old", v1.Wanted_WANTED_DRAINING)
	expect("node-2 drains too", "node-3: webdav for files")
}
