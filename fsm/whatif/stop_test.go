package whatif

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"roster/fsm/floor"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// serving returns a node on which the services are ready.
func serving(id string, services ...string) *v1.Node {
	n := &v1.Node{Id: id, State: v1.NodeState_NODE_STATE_UP}
	for _, s := range services {
		n.Assignments = append(n.Assignments, &v1.Assignment{Service: s, Node: id, Wanted: v1.Wanted_WANTED_SERVING})
		n.Reports = append(n.Reports, &v1.ServiceReport{Service: s, State: v1.ServiceState_SERVICE_STATE_SERVING})
	}
	return n
}

func floors(of map[string]uint32) map[string]*storev1.FloorInForce {
	out := map[string]*storev1.FloorInForce{}
	for service, n := range of {
		// The topology asks for a higher floor, which is not in force until it has been
		// reached.
		out[service] = &storev1.FloorInForce{Service: service, Floor: n, Target: n + 5}
	}
	return out
}

func TestNodesMayStopAllAtOnceWhereEveryFloorInForceIsKept(t *testing.T) {
	nodes := []*v1.Node{serving("node-1", "imap"), serving("node-2", "imap", "jmap"), serving("node-3", "imap", "jmap")}
	for ids, want := range map[string]string{
		"node-1":        "STOP_KEEPS_FLOOR floor=2 ready=2 service=imap; STOP_KEEPS_FLOOR floor=1 ready=2 service=jmap",
		"node-2":        "STOP_KEEPS_FLOOR floor=2 ready=2 service=imap; STOP_KEEPS_FLOOR floor=1 ready=1 service=jmap",
		"node-1 node-2": "not: STOP_BREAKS_FLOOR floor=2 ready=1 service=imap",
		"node-2 node-3": "not: STOP_BREAKS_FLOOR floor=2 ready=1 service=imap; STOP_BREAKS_FLOOR floor=1 ready=0 service=jmap",
		"node-2 node-2": "STOP_KEEPS_FLOOR floor=2 ready=2 service=imap; STOP_KEEPS_FLOOR floor=1 ready=1 service=jmap",
		"":              "STOP_KEEPS_FLOOR floor=2 ready=3 service=imap; STOP_KEEPS_FLOOR floor=1 ready=2 service=jmap",
	} {
		check, err := CheckStop(nodes, floors(map[string]uint32{"imap": 2, "jmap": 1}), strings.Fields(ids), false)
		got := strings.Join(reasons.Keys(check.Reasons), "; ")
		if !check.OK {
			got = "not: " + got
		}
		if err != nil || got != want {
			t.Errorf("%q: %q, %v, want %q", ids, got, err, want)
		}
	}
}

func TestWhatIsDownOrUnknownIsLostAlready(t *testing.T) {
	down, unknown := serving("node-2", "imap"), serving("node-3", "imap")
	down.State, unknown.State = v1.NodeState_NODE_STATE_DOWN, v1.NodeState_NODE_STATE_UNSPECIFIED
	nodes := []*v1.Node{serving("node-1", "imap"), down, unknown}
	for id, left := range map[string]uint32{"node-1": 0, "node-2": 1, "node-3": 1} {
		check, err := CheckStop(nodes, floors(map[string]uint32{"imap": 1}), []string{id}, false)
		if err != nil || check.OK != (left == 1) || check.Ready["imap"] != left {
			t.Errorf("%s: %v, %v", id, check, err)
		}
	}
	check, _ := CheckStop(nodes, floors(map[string]uint32{"imap": 2}), []string{"node-2"}, false)
	if want := "STOP_UNDER_FLOOR before=1 floor=2 ready=1 service=imap"; check.OK || reasons.Key(check.Reasons[0]) != want {
		t.Errorf("%v, want %q", check, want)
	}
}

func TestAnEmptyNodeMayStopWhileAFloorIsBroken(t *testing.T) {
	nodes := []*v1.Node{serving("node-1", "imap"), serving("node-2"), serving("node-3")}
	nodes[2].Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{Maintenance: 1}} // the maintenance could give it back
	for id, want := range map[string]bool{"node-1": false, "node-2": true, "node-3": false} {
		check, err := CheckStop(nodes, floors(map[string]uint32{"imap": 2}), []string{id}, false)
		if err != nil || check.OK != want || check.Reasons[0].GetCode() != reasons.StopUnderFloor {
			t.Errorf("%s: %v, %v", id, check, err)
		}
	}
}

func TestAServiceWithoutAFloorIsShownAndBlocksNothing(t *testing.T) {
	check, err := CheckStop([]*v1.Node{serving("node-1", "pop3")}, nil, []string{"node-1"}, false)
	if left, shown := check.Ready["pop3"]; err != nil || !check.OK || !shown || left != 0 {
		t.Errorf("%v, %v", check, err)
	}
}

// A floor over a part of the nodes appears in the reasons, but not in the number
// of ready nodes by service.
func TestAStopThatBreaksAFloorInAPartOfTheNodesNamesThePart(t *testing.T) {
	nodes := []*v1.Node{serving("node-1", "imap"), serving("node-2", "imap")}
	nodes[0].Zone, nodes[1].Zone = "a1", "b1"
	where := map[string]*v1.LabelValues{"zone": {Values: []string{"a1"}}}
	of := floors(map[string]uint32{"imap": 1})
	of[floor.Key("imap", floor.PartName(where))] = &storev1.FloorInForce{Service: "imap", Floor: 1, Target: 1, Where: where}
	for id, want := range map[string]string{
		"node-1": "STOP_BREAKS_FLOOR floor=1 part=zone=a1 ready=0 service=imap",
		"node-2": "STOP_KEEPS_FLOOR floor=1 ready=1 service=imap; STOP_KEEPS_FLOOR floor=1 part=zone=a1 ready=1 service=imap",
	} {
		check, err := CheckStop(nodes, of, []string{id}, false)
		if got := strings.Join(reasons.Keys(check.Reasons), "; "); err != nil || check.OK != (id == "node-2") || got != want || !maps.Equal(check.Ready, map[string]uint32{"imap": 1}) {
			t.Errorf("%s: %q, %v, %v", id, got, check.Ready, err)
		}
	}
	nodes[0].State = v1.NodeState_NODE_STATE_DOWN
	check, err := CheckStop(nodes, of, nil, false)
	if want := "STOP_UNDER_FLOOR before=0 floor=1 part=zone=a1 ready=0 service=imap"; err != nil || check.OK || reasons.Key(check.Reasons[0]) != want {
		t.Errorf("%v, %v", check, err)
	}
}

func TestAnUnknownNodeIsAnError(t *testing.T) {
	_, err := CheckStop([]*v1.Node{serving("node-1", "imap")}, nil, []string{"node-10", "node-1", "node-9"}, false)
	if !errors.Is(err, ErrUnknownNode) || err.Error() != "check a stop of node-9, node-10: there is no such node" {
		t.Errorf("%v", err)
	}
}

// drawStop returns nodes, and those that stop. It also counts the nodes left for each service, and
// says which services have a node now.
func drawStop(t *rapid.T, services []string) (nodes []*v1.Node, ids []string, left map[string]int, served map[string]bool) {
	left, served = map[string]int{}, map[string]bool{}
	for i := range rapid.IntRange(0, 8).Draw(t, "nodes") {
		n := serving(string(rune('a'+i)), rapid.SliceOfDistinct(rapid.SampledFrom(services), rapid.ID[string]).Draw(t, "services")...)
		down, stops := rapid.Bool().Draw(t, "down"), rapid.Bool().Draw(t, "stops")
		if down {
			n.State = v1.NodeState_NODE_STATE_DOWN
		}
		if nodes = append(nodes, n); stops {
			ids = append(ids, n.Id)
		}
		for _, a := range n.Assignments {
			if served[a.Service] = served[a.Service] || !down; !down && !stops {
				left[a.Service]++
			}
		}
	}
	return nodes, ids, left, served
}

// This test compares CheckStop with a separate count.
func TestAStopIsRightExactlyWhereNoFloorIsLeft(t *testing.T) {
	services := []string{"imap", "jmap", "webdav"}
	rapid.Check(t, func(t *rapid.T) {
		nodes, ids, left, served := drawStop(t, services)
		of, want := map[string]uint32{}, true
		for _, s := range services {
			of[s] = rapid.Uint32Range(0, 4).Draw(t, "floor")
			loses := len(ids) == 0 || slices.ContainsFunc(nodes, func(n *v1.Node) bool { return slices.Contains(ids, n.Id) && node.Assignment(n, s) != nil })
			want = want && (left[s] >= int(of[s]) || !loses) && (left[s] > 0 || !served[s]) // a floor of 0 is below its target here
		}
		before := proto.CloneOf(&v1.ListNodesResponse{Nodes: nodes})
		check, err := CheckStop(nodes, floors(of), ids, false)
		if err != nil || check.OK != want || len(check.Reasons) == 0 {
			t.Fatalf("%v, %v, want %v with %v left of %v", check, err, want, left, of)
		}
		if got := slices.Sorted(maps.Keys(check.Ready)); !slices.Equal(got, services) {
			t.Fatalf("it speaks of %v", got)
		}
		for s, n := range check.Ready {
			if int(n) != left[s] {
				t.Fatalf("%s: %d, want %d", s, n, left[s])
			}
		}
		if !proto.Equal(before, &v1.ListNodesResponse{Nodes: nodes}) {
			t.Fatalf("a record was changed")
		}
	})
}

func TestNodesMayNotStopIfSickNodesWouldGetTheirClients(t *testing.T) {
	nodes := []*v1.Node{serving("node-1", "imap"), serving("node-2", "imap"), serving("node-3", "imap"), serving("node-4", "imap")}
	for _, n := range nodes[2:] {
		n.Reports[0].CheckFailed, n.Assignments[0].UnreadyTime = true, stamp(0)
	}
	for ids, want := range map[string]bool{"node-1": false, "node-3": true, "node-1 node-3": true} {
		check, err := CheckStop(nodes, floors(map[string]uint32{"imap": 1}), strings.Fields(ids), false)
		if err != nil || check.OK != want || !want && check.Reasons[0].GetCode() != reasons.SickNodesNeedIt {
			t.Errorf("%s: %+v, %v", ids, check, err)
		}
	}
}

func TestASickNodeMayStopOnlyWithConsentWhileNoNodeIsReady(t *testing.T) {
	nodes := []*v1.Node{serving("node-1", "imap"), serving("node-2", "imap")}
	for _, n := range nodes {
		n.Reports[0].CheckFailed, n.Assignments[0].UnreadyTime = true, stamp(0)
	}
	for _, allowed := range []bool{false, true} {
		check, err := CheckStop(nodes, nil, []string{"node-1"}, allowed)
		if err != nil || check.OK != allowed || check.Reasons[0].GetCode() != reasons.SickNodesNeedIt {
			t.Errorf("allowed=%t: %+v, %v", allowed, check, err)
		}
	}
}

func TestANodeWithAnUnknownStoreDoesNotLetTheLastNodeOfAStoreStop(t *testing.T) {
	c := peersWith(t, func(b *v1.Node, _ *v1.ServiceReport) { node.Claim(b, sending).Storage = "main" }, 2)
	check, err := CheckStop(c.Nodes, c.Floors, []string{"n-1"}, false)
	if err != nil || check.OK || check.Reasons[0].GetCode() != reasons.StoreNotServed {
		t.Error(check, err)
	}
}
