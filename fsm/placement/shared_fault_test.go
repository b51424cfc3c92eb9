package placement

import (
	"testing"
	"time"

	v1 "roster/proto/roster/v1"
)

func TestAFaultThatAllShareCostsNoSlot(t *testing.T) {
	w := newWorld(t, topologyOf(count("files", 1, "webdav")), plainNodes(2))
	expectSlots := func(when, want string) {
		t.Helper()
		if got := slots(w.place()); got != want {
			t.Errorf("%s: the slots are %q, want %q", when, got, want)
		}
	}
	w.failCheck("node-1")
	w.pass(time.Minute)
	w.step()
	w.failCheck("node-2")
	w.pass(time.Hour)
	expectSlots("both fail", "files: node-1")
	w.report(w.node("node-2"), "webdav", v1.ServiceState_SERVICE_STATE_SERVING)
	expectSlots("the stand-in has recovered first", "files: node-1")
	w.pass(time.Minute)
	expectSlots("the other one still fails", "files: node-2")
}
