package scale

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"roster/fsm/topology"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAPoolKeepsALargeNodeThatItWouldHaveToTakeBack(t *testing.T) {
	w := newWorld(t, "pools:\n"+strings.Replace(mailbox, "name: mailbox,", "name: mailbox, priority: 1,", 1)+mx, topology.SampleNodes(5))
	w.load["imap"] = 5000
	want(t, w.run(time.Minute), change{"mailbox", 2, 3})
	// The large node has the fewest sessions, so it would leave.
	for k, id := range w.with("imap") {
		w.edit(id, func(n *v1.Node) { n.Capacity = []uint32{50, 50, 400}[k] })
		w.wrong[id] = sessions("imap", []float64{450, 450, 400}[k])
	}
	w.load["smtp-inbound"] = 100
	want(t, w.run(time.Hour))
}

// exchanging returns a world in which mx can only grow if mailbox exchanges a large node for a small one.
func exchanging(t *testing.T, mailboxPriority string) *world {
	t.Helper()
	nodes := topology.SampleNodes(5)
	for k, n := range nodes {
		n.Capacity = []uint32{100, 100, 100, 50, 50}[k]
		n.Labels = map[string]string{"large": strconv.FormatBool(k < 3)}
	}
	pools := strings.NewReplacer("name: mailbox,", "name: mailbox, priority: "+mailboxPriority+",", "name: mx,", `name: mx, where: {large: "true"},`)
	return newWorld(t, "pools:\n"+pools.Replace(mailbox+mx), nodes)
}

func TestAPoolDoesNotExchangeALargeNodeThatItNeedsForASmallOne(t *testing.T) {
	w := exchanging(t, "1")
	w.load["imap"], w.load["smtp-inbound"] = 2300, 100
	want(t, w.run(2*time.Hour))
	if why := w.size("mx").GetLimit().GetDetails(); len(why) != 1 || why[0].GetCode() != reasons.PoolKeepsNodes || why[0].GetArgs()["pool"] != "mailbox" {
		t.Errorf("mx does not grow because of %v", why)
	}
}

func TestAPoolKeepsItsCapacityInSafeModeOrWithUnreliableFigures(t *testing.T) {
	for name, addFault := range map[string]func(w *world){
		"missing figures": func(w *world) { w.wrong[w.with("imap")[0]] = nil },
		"safe mode":       func(w *world) { w.keeps = reasons.New(reasons.SizesKept) },
		"one high figure": func(w *world) { w.wrong[w.with("smtp-inbound")[0]] = sessions("smtp-inbound", 15) },
	} {
		t.Run(name, func(t *testing.T) {
			w := exchanging(t, "0")
			w.load["imap"], w.load["smtp-inbound"] = 100, 100
			addFault(w)
			want(t, w.run(time.Hour))
			clear(w.wrong)
			w.keeps = nil
			want(t, w.run(time.Hour), change{"mx", 2, 3})
		})
	}
}

func TestANodeThatLeavesItsClientsToItsPeersIsNoCapacity(t *testing.T) {
	const valid, expired = v1.Validity_VALIDITY_VALID, v1.Validity_VALIDITY_EXPIRED
	pool := &v1.Pool{Name: "web", Size: &v1.Pool_Scale{Scale: &v1.Scale{Metric: "sessions", Target: 100}}}
	for peer, want := range map[v1.Validity]uint32{valid: 1, expired: 2} {
		var nodes []*v1.Node
		for id, certificate := range map[string]v1.Validity{"a": expired, "b": peer} {
			nodes = append(nodes, &v1.Node{
				Id: id, State: v1.NodeState_NODE_STATE_UP,
				Assignments: []*v1.Assignment{{Service: "imap", Pool: "web", Wanted: v1.Wanted_WANTED_SERVING}},
				Reports:     []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, Certificate: certificate}},
			})
		}
		if got := DemandOf(pool, nodes, func(string) []*v1.Figure { return sessions("imap", 50) }); got.Ready != want {
			t.Errorf("beside a peer with %v, %d nodes count", peer, got.Ready)
		}
	}
}
