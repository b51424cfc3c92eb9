package placement

import (
	"slices"
	"strings"
	"testing"

	"roster/fsm/eligible"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Each row has one reason to prefer node-3 as the stand-in.
func TestTheNearestNodeStandsIn(t *testing.T) {
	for name, change := range map[string]func(w *world){
		"it serves it already": func(w *world) {
			n := w.node("node-3")
			n.Assignments = append(n.Assignments, &v1.Assignment{Service: "webdav", Node: "node-3", Pool: "old", Wanted: v1.Wanted_WANTED_SERVING})
			w.report(n, "webdav", v1.ServiceState_SERVICE_STATE_SERVING)
			w.node("node-2").Zone = "a1"
		},
		"it has no slot": func(w *world) {
			w.node("node-3").Assignments = nil
			w.top.Pools[1].Exclude = []string{"node-3"}
			w.node("node-2").Zone = "a1"
		},
		"it is in the same zone": func(w *world) {
			w.node("node-2").Region, w.node("node-3").Region = "a", "a"
			w.node("node-3").Zone = "a1"
		},
		"it is in the same region": func(w *world) {
			w.node("node-3").Region = "a"
			w.top.Pools[2].Priority = -1
		},
		"its pool has a lower priority": func(w *world) {
			w.top.Pools = append(w.top.Pools, priority(count("low", 1, "imap", "jmap"), -1))
			for _, a := range w.node("node-3").Assignments {
				a.Pool = "low"
			}
			w.top.Pools[1].Size = &v1.Pool_Count{Count: 1}
			n := w.node("node-3")
			n.Assignments = append(n.Assignments, &v1.Assignment{Service: "jmap", Node: "node-3", Pool: "low", Wanted: v1.Wanted_WANTED_SERVING})
		},
		"it has less to do": func(w *world) {
			n := w.node("node-2")
			n.Assignments = append(n.Assignments, &v1.Assignment{
				Service: "jmap", Node: "node-2", Pool: "far", Wanted: v1.Wanted_WANTED_SERVING, StandIn: true,
			})
			w.top.Pools = append(w.top.Pools, where(count("far", 1, "jmap"), "zone", "nowhere"))
		},
		"no check fails there": func(w *world) { w.node("node-2").Reports[0].CheckFailed = true },
		"it is stronger":       func(w *world) { w.node("node-3").Capacity = 300 },
		"it is changed live": func(w *world) {
			for _, c := range w.node("node-2").Claims.Services {
				c.ChangeMode, c.Daemon = v1.ChangeMode_CHANGE_MODE_RESTART, "mail"
			}
			w.floors["imap"] = 0
		},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := plainNodes(4)
			for i, zone := range []string{"a1", "b1", "b1", "b1"} {
				nodes[i].Region, nodes[i].Zone = zone[:1], zone
			}
			w := newWorld(t, topologyOf(
				where(count("files", 1, "webdav"), "id", "node-1"), where(count("mail", 2, "imap"), "id", "node-2", "node-3"),
				where(count("rest", 1, "imap"), "id", "node-4")), nodes)
			w.node("node-4").Settings.Cordoned = true
			change(w)
			w.kill("node-1")
			target := w.place()
			if got := standInsOf(target); !strings.Contains(got, "node-3: webdav for files") || strings.Contains(got, "node-2: webdav") {
				t.Errorf("stand-ins are %s", got)
			}
			t.Log(reasonOf(target, "node-3", "webdav"))
		})
	}
}

// node-2 would be the first choice. Each row excludes node-2, and then all nodes.
func TestWhichNodesMayNotStandIn(t *testing.T) {
	for name, row := range map[string]struct {
		change func(w *world, n *v1.Node)
		code   eligible.Code
	}{
		"unable":                 {func(_ *world, n *v1.Node) { n.Claims.Services = n.Claims.Services[:2] }, eligible.CannotRun},
		"cordoned":               {func(_ *world, n *v1.Node) { n.Settings.Cordoned = true }, eligible.Cordoned},
		"drained":                {func(_ *world, n *v1.Node) { n.Settings.Drain = &v1.NodeDrain{} }, eligible.Drained},
		"observing":              {func(_ *world, n *v1.Node) { n.Mode = v1.AgentMode_AGENT_MODE_OBSERVE }, eligible.Observes},
		"suspect":                {func(_ *world, n *v1.Node) { n.State = v1.NodeState_NODE_STATE_SUSPECT }, eligible.Suspect},
		"frozen by its host":     {func(_ *world, n *v1.Node) { n.HostFreeze = "by hand" }, eligible.FrozenByHost},
		"frozen by the operator": {func(w *world, n *v1.Node) { w.frozen[n.GetId()] = true }, eligible.Frozen},
		"ahead":                  {func(_ *world, n *v1.Node) { n.Ahead = &v1.SetVersion{Epoch: 2} }, eligible.Ahead},
		"restored":               {func(_ *world, n *v1.Node) { n.Unconfirmed = true }, eligible.Unconfirmed},
		"stand_in: false": {func(w *world, n *v1.Node) {
			for _, p := range w.top.Pools {
				if n.Assignments[0].Pool == p.Name {
					p.StandIn = new(false)
				}
			}
		}, eligible.KeptByPool},
		"requires": {func(w *world, n *v1.Node) {
			w.top.Services = []*v1.Service{{Name: "webdav", Requires: map[string]*v1.LabelValues{"disk": {Values: []string{"ssd", "nvme"}}}}}
			n.Labels["disk"] = "hdd"
		}, eligible.LacksRequired},
		"where": {func(w *world, n *v1.Node) {
			w.top.Pools[0].Where = map[string]*v1.LabelValues{"disk": {Values: []string{"ssd"}}, "zone": {Values: []string{n.Zone}}}
			n.Labels["disk"] = "hdd"
		}, eligible.OutsideEveryWhere},
		"data": {func(w *world, n *v1.Node) {
			if w.node("node-1").LocalData == nil {
				for _, other := range w.nodes {
					other.LocalData = []string{"webdav"}
				}
			}
			n.LocalData = nil
		}, eligible.DataElsewhere},
		"storage": {func(w *world, n *v1.Node) {
			w.node("node-1").Claims.Services[2].Storage, n.Claims.Services[2].Storage = "a", "b"
		}, eligible.OtherStore},
		"a service that always runs": {func(w *world, n *v1.Node) {
			w.top.Pools[2].Services = append(w.top.Pools[2].Services, "smtp-outbound")
			w.top.Services = []*v1.Service{{Name: "smtp-outbound", Requires: in("disk", "ssd")}}
			n.Labels["disk"] = "hdd"
			n.Claims.Services[2].Daemon = "stalwart"
			n.Claims.Services = append(n.Claims.Services, &v1.ServiceClaim{Name: "smtp-outbound", Daemon: "stalwart", AlwaysOn: true})
		}, eligible.AlsoRuns},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := plainNodes(3)
			for _, n := range nodes {
				n.Labels = map[string]string{"disk": "ssd"}
			}
			w := newWorld(t, topologyOf(count("files", 1, "webdav"), count("mail", 1, "imap"), count("more", 1, "jmap")), nodes)
			w.kill("node-1")
			if got := standInsOf(w.place()); got != "node-2: webdav for files" {
				t.Fatalf("stand-ins are %s", got)
			}
			row.change(w, w.node("node-2"))
			if got := standInsOf(w.place()); !strings.Contains(got, "node-3: webdav for files") || strings.Contains(got, "node-2: webdav") {
				t.Errorf("stand-ins are %s", got)
			}
			row.change(w, w.node("node-3"))
			target := w.place()
			if got := standInsOf(target); strings.Contains(got, "webdav") {
				t.Errorf("stand-ins are %s", got)
			}
			at := slices.IndexFunc(target.Shortages, func(s *v1.Shortage) bool { return s.Service == "webdav" })
			if at < 0 || !strings.Contains(reasons.Key(target.Shortages[at].Reason), row.code.String()+" count=2") {
				t.Errorf("shortages are %v", target.Shortages)
			}
		})
	}
}

// A node is the last choice if its daemon would have to restart but cannot. Either the
// restart would break a floor, or a service there must never stop.
func TestANodeThatCouldNotRestartIsAskedLast(t *testing.T) {
	for name, change := range map[string]func(n *v1.Node){
		"floor":      func(*v1.Node) {},
		"never stop": func(n *v1.Node) { n.Claims.Services[0].NeverStop = true },
		"for good": func(n *v1.Node) {
			n.Claims.Services[2].NeverStop, n.Claims.Services[2].ChangeMode = true, v1.ChangeMode_CHANGE_MODE_LIVE
		},
	} {
		w := newWorld(t, topologyOf(count("files", 1, "webdav"), count("mail", 1, "imap"), count("more", 1, "jmap")), plainNodes(3))
		n := w.node("node-2")
		for _, c := range n.Claims.Services {
			c.ChangeMode, c.Daemon = v1.ChangeMode_CHANGE_MODE_RESTART, "mail"
		}
		w.node("node-3").Zone, w.node("node-3").Region = "b1", "b"
		if name != "floor" {
			w.floors["imap"] = 0
		}
		change(n)
		w.kill("node-1")
		if got := standInsOf(w.step()); got != "node-3: webdav for files" {
			t.Errorf("%s: stand-ins are %s", name, got)
		}
	}
}
