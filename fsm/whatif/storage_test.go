package whatif

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/fsm/topology"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const onDisks = `name: mail
pools:
  - {name: mail, services: [imap], count: 2, where: {region: a}}
  - {name: web, services: [jmap], count: 3}
`

// storing returns the example nodes with a topology in force. The function of
// returns the store in which a node keeps the mailboxes of imap.
func storing(t *testing.T, src string, of func(n *v1.Node) string) *Cluster {
	t.Helper()
	nodes, err := topology.ParseNodes("nodes.yaml", topology.ExampleNodes())
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		node.Claim(n, "imap").Storage = of(n)
	}
	c, err := Offline(nodes, topology.Effective(parsed(t, src)), midday)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func parsed(t *testing.T, src string) *v1.Topology {
	t.Helper()
	top, err := topology.Parse("t.yaml", []byte(src))
	if err != nil {
		t.Fatal(err)
	}
	return top
}

func local(*v1.Node) string { return node.Local }

func TestALossNamesTheMailboxesThatExistThereOnly(t *testing.T) {
	c := storing(t, onDisks, local)
	answer := c.Survive(SurviveOptions{})
	var fatal []string
	for _, l := range answer.GetFatal() {
		fatal = append(fatal, strings.Join(l.GetLost(), ",")+": "+strings.Join(reasons.Keys(l.GetUnreachable()), "; ")+": "+strings.Join(reasons.Keys(l.GetFixes()), "; "))
	}
	for _, want := range []string{
		"node-1: DATA_ON_NODES nodes=node-1 services=imap: FIX_STORAGE services=imap",
		"node-2: DATA_ON_NODES nodes=node-2 services=imap: FIX_STORAGE services=imap",
	} {
		if !slices.Contains(fatal, want) {
			t.Errorf("%s is not among\n%s", want, strings.Join(fatal, "\n"))
		}
	}
	result, err := c.Simulate([]string{"node-2"}, false)
	if err != nil || strings.Join(reasons.Keys(result.GetLoss().GetUnreachable()), "; ") != "DATA_ON_NODES nodes=node-2 services=imap" {
		t.Errorf("%v, %v", result.GetLoss(), err)
	}
	for i := range c.Nodes[1].GetReports() {
		c.Nodes[1].Reports[i].QueuedMessages = proto.Uint32(12)
	}
	result, err = c.Simulate([]string{"node-2"}, false)
	if want := "DATA_ON_NODES nodes=node-2 services=imap; LEFT_ON_NODE messages=12 node=node-2"; err != nil || strings.Join(reasons.Keys(result.GetLoss().GetUnreachable()), "; ") != want {
		t.Errorf("%v, %v, want %s", result.GetLoss(), err, want)
	}
	if c.Survivability().GetAnyNode() {
		t.Error("it is said to survive the loss of any node")
	}
	// A stand-in can serve mailboxes in a shared store.
	if c := storing(t, onDisks, func(*v1.Node) string { return "files" }); !c.Survivability().GetAnyNode() {
		t.Errorf("%v", c.Survivability())
	}
}

func TestAPlanNamesMailboxesThatExistOnSomeNodesOnlyAndLeavesThemThere(t *testing.T) {
	fewer := strings.Replace(onDisks, "count: 2, where: {region: a}", "count: 1, where: {region: a}", 1)
	elsewhere := strings.Replace(onDisks, "{name: mail, services: [imap], count: 2, where: {region: a}}", "{name: other, services: [imap], count: 2, where: {region: c}}", 1)
	regions := func(n *v1.Node) string { return "files-" + n.GetRegion() }
	for name, row := range map[string]struct {
		of     func(*v1.Node) string
		next   string
		result string
		ends   bool // the service ends, which needs consent
	}{
		"the same":                       {local, onDisks, "", false},
		"a node less":                    {local, fewer, "DATA_ON_NODES nodes=node-2 services=imap", false},
		"another pool, on other disks":   {local, elsewhere, "DATA_ON_NODES nodes=node-1,node-2 services=imap", false},
		"no pool":                        {local, onDisks[:strings.Index(onDisks, "  - {name: mail")] + onDisks[strings.Index(onDisks, "  - {name: web"):], "DATA_ON_NODES nodes=node-1,node-2 services=imap", true},
		"a node less of a shared store":  {regions, fewer, "", false},
		"another pool, in another store": {regions, elsewhere, "STORE_NOT_SERVED services=imap stores=files-a", true},
	} {
		c := storing(t, onDisks, row.of)
		plan, err := c.Plan(parsed(t, row.next))
		if err != nil {
			t.Fatal(err)
		}
		result := slices.DeleteFunc(reasons.Keys(plan.GetNotices()), func(key string) bool {
			return !strings.HasPrefix(key, reasons.DataOnNodes) && !strings.HasPrefix(key, reasons.StoreNotServed)
		})
		if got := strings.Join(result, "; "); got != row.result || row.ends != slices.Contains(plan.GetNeeds(), NeedAllowEnd) {
			t.Errorf("%s: %q, needs %v, want %q", name, got, plan.GetNeeds(), row.result)
		}
		for _, w := range plan.GetWaves() {
			for _, m := range w.GetMoves() {
				if row.of(c.Nodes[0]) == node.Local && !row.ends && m.GetAction() != v1.Action_ACTION_CHANGE_POOL {
					t.Errorf("%s: %v", name, m)
				}
			}
		}
	}
}

func TestANodeWithMailboxesIsStoppedOnlyWhereTheOperatorAllowsIt(t *testing.T) {
	c := storing(t, onDisks, local)
	c.Floors["imap"].Floor = 1
	for id, ok := range map[string]bool{"node-1": false, "node-9": true} {
		check, err := CheckStop(c.Nodes, c.Floors, []string{id}, false)
		if err != nil || check.OK != ok {
			t.Errorf("%s: %v, %v", id, check, err)
		}
		if want := "DATA_ON_NODES nodes=node-1 services=imap"; !ok && strings.Join(reasons.Keys(check.Reasons), "; ") != want {
			t.Errorf("%s: %v", id, check.Reasons)
		}
	}
	check, err := CheckStop(c.Nodes, c.Floors, []string{"node-1"}, true)
	if err != nil || !check.OK || !strings.Contains(strings.Join(reasons.Keys(check.Reasons), "; "), "DATA_ON_NODES") {
		t.Errorf("%v, %v", check, err)
	}
}

// A loss names each service once, even if it has several effects on the service.
func TestALossNamesItsServicesTogether(t *testing.T) {
	const src = "name: one\npools: [{name: m, services: [imap, jmap], count: 1, nodes: [node-1]}]\n"
	c := storing(t, src, local)
	node.Claim(c.Nodes[0], "jmap").Storage = node.Local
	c, err := Offline(c.Nodes, c.Topology, midday)
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Join(reasons.Keys(c.Survivability().GetFatal()), "\n")
	if want := "LOSS_NOT_SURVIVED nodes=node-1 (SERVICE_LOST services=imap,jmap; DATA_ON_NODES nodes=node-1 services=imap,jmap)"; !strings.HasPrefix(got, want) {
		t.Errorf("%s\nwant %s", got, want)
	}
}

func TestAPromiseIsNotKeptWhereMailboxesAreOnOneDisk(t *testing.T) {
	const src = "name: promised\npools: [{name: m, services: [imap], count: 2, spread: [region]}]\nservices: [{name: imap, floor: 1}]\nsurvives: {nodes: 1}\n"
	for store, want := range map[string]string{
		"files":    "",
		node.Local: "PROMISE_BROKEN count=1 more=1 promise=nodes (LOSS_NOT_SURVIVED nodes=node-1 (DATA_ON_NODES nodes=node-1 services=imap); FIX_STORAGE services=imap)",
	} {
		c := storing(t, src, func(*v1.Node) string { return store })
		got, err := c.BrokenPromises(parsed(t, src))
		if err != nil || strings.Join(reasons.Keys(got), "\n") != want {
			t.Errorf("%s: %v, %v", store, reasons.Keys(got), err)
		}
	}
}

// Stalwart 0.16 sends mail from every node that runs it.
func TestAPlanSaysWhichNodesAlsoSendMail(t *testing.T) {
	const src = `name: mail
pools:
  - {name: mail, services: [imap], count: 2, where: {region: a}}
  - {name: relay, services: [smtp-outbound], count: 1, where: {region: b}}
`
	const floorless = "services: [{name: smtp-outbound, floor: 0}]\n"
	const required = "services: [{name: smtp-outbound, requires: {region: b}}]\n"
	sends := "ALSO_SENDS nodes=node-1,node-2 service=smtp-outbound"
	for next, want := range map[string]string{
		src: sends,
		strings.ReplaceAll(src, "region: b", "region: [a, b]"): sends,
		src + floorless: sends + "; ALWAYS_ON_NEEDS_FLOOR nodes=node-1,node-2,node-4 service=smtp-outbound",
		src[:strings.Index(src, "  - {name: relay")]: "ALWAYS_ON_NEEDS_POOL nodes=node-1,node-2 service=smtp-outbound",
	} {
		c := storing(t, src, func(*v1.Node) string { return "" })
		alwaysOn(c)
		plan, err := c.Plan(parsed(t, next))
		if err != nil {
			t.Fatal(err)
		}
		result := slices.DeleteFunc(reasons.Keys(plan.GetNotices()), func(key string) bool {
			return !strings.HasPrefix(key, reasons.AlsoSends) && !strings.HasPrefix(key, "ALWAYS_ON")
		})
		if got := strings.Join(result, "; "); got != want {
			t.Errorf("%s\ngives %q, want %q", next, got, want)
		}
	}
	c := storing(t, src, func(*v1.Node) string { return "" })
	alwaysOn(c)
	plan, err := c.Plan(parsed(t, src+required))
	if err != nil {
		t.Fatal(err)
	}
	if s := plan.GetShortages(); len(s) == 0 || !strings.Contains(reasons.Key(s[0].GetReason()), reasons.NodeAlsoRuns) {
		t.Errorf("no node of region a may send, and imap is served there: %v", s)
	}
}

func alwaysOn(c *Cluster) {
	for _, n := range c.Nodes {
		for _, claim := range n.GetClaims().GetServices() {
			claim.Daemon, claim.ChangeMode, claim.AlwaysOn = "stalwart", v1.ChangeMode_CHANGE_MODE_GATE, claim.GetName() == "smtp-outbound"
		}
	}
}

func TestAFloorOfZeroGivesUpOnlyTheOnlyNodeOfAService(t *testing.T) {
	const pools = `name: mail
pools:
  - {name: web, services: [jmap], count: 6}
  - {name: mail, services: [imap], nodes: [node-1], count: 1}
`
	const zero = "services: [{name: imap, floor: 0}]\n"
	for name, c := range map[string]struct {
		more, store string
		want        bool
	}{
		"a shared store":        {zero, "files", true},
		"an unknown store":      {zero, "", true},
		"local mailboxes":       {zero, node.Local, false},
		"one of two stores":     {"  - {name: other, services: [imap], nodes: [node-2], count: 1}\n" + zero, "files", false},
		"a floor never reached": {"", "files", false},
	} {
		cluster := storing(t, pools+c.more, func(n *v1.Node) string {
			if n.GetId() == "node-1" {
				return c.store
			}
			return "other"
		})
		cluster.Floors["imap"].Floor = 0
		if check, err := CheckStop(cluster.Nodes, cluster.Floors, []string{"node-1"}, false); err != nil || check.OK != c.want {
			t.Errorf("%s: %v, %v", name, reasons.Keys(check.Reasons), err)
		}
		drained, err := cluster.WithDrains([]string{"node-1"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := drained.Plan(parsed(t, pools+c.more+"policy: {drain_delay: 1s}\n"))
		if err != nil || slices.Contains(plan.GetNeeds(), NeedAllowEnd) == c.want {
			t.Errorf("%s: the plan needs %v, %v", name, plan.GetNeeds(), err)
		}
	}
}
