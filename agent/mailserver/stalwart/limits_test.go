package stalwart_test

import (
	"fmt"
	"sync/atomic"
	"testing"

	"roster/agent/daemon"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
)

func TestTheDefaultLimitIsNamedFromTenPortsOnUnlessItHasAnExemption(t *testing.T) {
	require.Real(t)
	t.Parallel()
	const kind = "x:MtaInboundThrottle"
	n, _ := taskNode(t, new(atomic.Pointer[[]string]), func(s settings) {
		if ids, err := s.List(kind); err != nil || s.Destroy(kind, ids[0]) != nil { // the start then writes the defaults
			t.Fatal("the limits stay off", err)
		}
	})
	d := n.driver()
	n.set(d, daemon.Set{"submission": daemon.Open})
	advises := func() bool {
		var found filev1.DaemonCheck
		d.Inspect(t.Context(), &found)
		return len(found.GetNotices()) > 0
	}
	for nodes := 1; nodes <= 10; nodes++ {
		n.manage().create("x:MemoryLookupKeyValue", program.Object{"namespace": "roster-check", "key": fmt.Sprint("mail-", nodes), "value": "x"})
		if got := advises(); got != (nodes == 10) {
			t.Errorf("with %d nodes: %v; the limits are %v", nodes, got, n.objects(kind))
		}
	}
	for _, limit := range n.objects(kind) {
		n.must(n.manage().Update(kind, limit["id"].(string), program.Object{"match": program.Object{"else": "remote_ip != '10.0.0.9'"}}))
	}
	if advises() {
		t.Error("the advice stays after the exemption")
	}
}
