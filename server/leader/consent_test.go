package leader

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	"roster/fsm/topology"
	"roster/integration/rig/fixture"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

// check checks a command without a request id. It returns the reason and the sentence
// of the refusal. Both are empty if the command is accepted.
func check(t *testing.T, log *fixture.Log, c *storev1.Command) (reason rpcerror.Reason, sentence string) {
	t.Helper()
	state := log.Machine.State()
	basis, refusal := new(Planner).Check(state, &storev1.Envelope{Caller: fixture.User, Command: c}, time.Now())
	if basis.GetRevision() != state.Topology().GetRevision() {
		t.Errorf("it relied on revision %d", basis.GetRevision())
	}
	return rpcerror.Reason(refusal.GetReason().GetCode()), reasons.Text(refusal.GetReason())
}

func applying(t *testing.T, file string, accepts ...string) *storev1.Command {
	t.Helper()
	top, err := topology.Parse("mail.yaml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	c := &storev1.ApplyTopology{Topology: top, Source: []byte(file), FileName: "mail.yaml"}
	for _, flag := range accepts {
		c.AllowStop, c.AllowShortage = c.AllowStop || flag == "--allow-stop", c.AllowShortage || flag == "--allow-shortage"
	}
	return &storev1.Command{Command: &storev1.Command_ApplyTopology{ApplyTopology: c}}
}

func drain(node string, drained bool) *storev1.Command {
	c := &storev1.DrainNode{Id: node, Drained: drained}
	if drained {
		c.Timeout = durationpb.New(time.Hour)
	}
	return &storev1.Command{Command: &storev1.Command_DrainNode{DrainNode: c}}
}

// cluster returns a cluster with the given nodes, which serve imap and jmap.
func cluster(t *testing.T, nodes ...string) *fixture.Log {
	t.Helper()
	log := fixture.New(t)
	for _, id := range nodes {
		log.Register(id, "imap", "jmap")
	}
	log.Apply("name: both\npools:\n  - {name: all, services: [imap, jmap], all: true}\n")
	for _, id := range nodes {
		log.Move(id, v1.Action_ACTION_START, "all", "test", "imap", "jmap")
		log.Obey(id)
	}
	return log
}

var five = []string{"n-1", "n-2", "n-3", "n-4", "n-5"}

func TestStoppingMuchNeedsConsent(t *testing.T) {
	log := cluster(t, five...)
	const onlyIMAP = "name: one\npools:\n  - {name: all, services: [imap], all: true}\n"
	if reason, sentence := check(t, log, applying(t, onlyIMAP, "--allow-stop")); reason != rpcerror.NeedsAllowEnd || !strings.Contains(sentence, "jmap") {
		t.Errorf("a service is removed: %s %s", reason, sentence)
	}
	named := applying(t, onlyIMAP)
	named.GetApplyTopology().AllowEnd = []string{"jmap"}
	if reason, _ := check(t, log, named); reason != "" {
		t.Errorf("it was accepted: %s", reason)
	}
	for count, want := range map[string]rpcerror.Reason{"3": rpcerror.NeedsAllowStop, "4": ""} { // a fifth is not more than 20 %
		if reason, sentence := check(t, log, applying(t, "name: fewer\npools:\n  - {name: all, services: [imap, jmap], count: "+count+"}\n")); reason != want {
			t.Errorf("with %s nodes: %s %s", count, reason, sentence)
		}
	}
}

// If outbound SMTP always runs with its daemon, it also delivers to local mailboxes.
func TestAServiceThatIsAlwaysOnHasAFloor(t *testing.T) {
	log := fixture.New(t)
	claims := fixture.Claims("imap", "smtp-outbound")
	for _, c := range claims.GetServices() {
		c.Daemon, c.AlwaysOn = "stalwart", c.GetName() == "smtp-outbound"
	}
	log.RegisterAs("n-1", fixture.Instance("n-1"), claims)
	const mail = "name: mail\npools:\n  - {name: all, services: [imap, smtp-outbound], all: true}\nservices: [{name: smtp-outbound, floor: %s}]\n"
	for floor, want := range map[string]rpcerror.Reason{"0": rpcerror.Conflict, "1": ""} {
		if reason, sentence := check(t, log, applying(t, strings.Replace(mail, "%s", floor, 1))); reason != want {
			t.Errorf("with floor %s: %s %s", floor, reason, sentence)
		}
	}
}

func TestADrainOfTheOnlyNodeWithSomeMailboxesNeedsConsent(t *testing.T) {
	log := fixture.New(t)
	for id, storage := range map[string]string{"n-1": node.Local, "n-2": node.Local, "n-3": "nfs-1"} {
		claims := fixture.Claims("imap")
		claims.GetServices()[0].Storage = storage
		log.RegisterAs(id, fixture.Instance(id), claims)
	}
	log.Apply("name: all\npools:\n  - {name: all, services: [imap], all: true}\n")
	for _, id := range []string{"n-1", "n-3"} {
		log.Move(id, v1.Action_ACTION_START, "all", "test", "imap")
		log.Obey(id)
	}
	for id, want := range map[string]rpcerror.Reason{"n-1": rpcerror.NeedsAllowStop, "n-2": "", "n-3": ""} {
		if reason, sentence := check(t, log, drain(id, true)); reason != want {
			t.Errorf("%s: %s %s", id, reason, sentence)
		}
	}
	accepted := drain("n-1", true)
	accepted.GetDrainNode().AllowStop = true
	if reason, sentence := check(t, log, accepted); reason != "" {
		t.Errorf("it was accepted: %s %s", reason, sentence)
	}
	log.Must(accepted)
	for _, c := range []*storev1.Command{drain("n-1", true), drain("n-1", false)} {
		if reason, sentence := check(t, log, c); reason != "" {
			t.Errorf("of a drained node: %s %s", reason, sentence)
		}
	}
}

// A stand-in ends even without this topology, and an observing agent stops nothing. So
// neither counts.
func TestOnlyWhatRosterStopsForTheTopologyIsCounted(t *testing.T) {
	log := fixture.New(t)
	log.Register("n-1", "imap")
	claims := fixture.Claims("imap", "jmap")
	claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	log.RegisterAs("n-2", fixture.Instance("n-2"), claims)
	log.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: &storev1.ReportNode{
		Id: "n-2", Instance: fixture.Instance("n-2"), Reports: []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}},
	}}})
	if reason, sentence := check(t, log, applying(t, "name: one\npools:\n  - {name: all, services: [imap], nodes: [n-1], count: 1}\n")); reason != "" {
		t.Errorf("%s %s", reason, sentence)
	}
}

func TestAShortageNeedsConsentAndNamesTheDrainThatMakesIt(t *testing.T) {
	log := cluster(t, "n-1", "n-2", "n-3")
	three := "name: three\npools:\n  - {name: all, services: [imap, jmap], count: 3}\n"
	if reason, _ := check(t, log, applying(t, three)); reason != "" {
		t.Fatalf("nothing is short: %s", reason)
	}
	log.Must(drain("n-2", true))
	reason, sentence := check(t, log, applying(t, three, "--allow-stop"))
	if reason != rpcerror.Shortage || !strings.Contains(sentence, "`roster node undrain n-2`") {
		t.Errorf("a drain makes it short: %s %s", reason, sentence)
	}
	log.Must(drain("n-3", true))
	if _, sentence := check(t, log, applying(t, three, "--allow-stop")); !strings.Contains(sentence, "n-2 and n-3") {
		t.Errorf("two drains make it short: %s", sentence)
	}
	if reason, _ := check(t, log, applying(t, three, "--allow-stop", "--allow-shortage")); reason != "" {
		t.Errorf("it was accepted: %s", reason)
	}
	log.Must(drain("n-2", false))
	log.Must(drain("n-3", false))
	reason, sentence = check(t, log, applying(t, strings.Replace(three, "count: 3", "count: 4", 1)))
	if reason != rpcerror.Shortage || strings.Contains(sentence, "drain") {
		t.Errorf("no drain makes it short: %s %s", reason, sentence)
	}
}

func TestANodeThatIsNamedAndNotRegisteredNeedsConsent(t *testing.T) {
	log := cluster(t, "n-1", "n-2")
	named := "name: named\npools:\n  - {name: all, services: [imap, jmap], nodes: ['n-[1-9]', n-22], count: 2}\n"
	if reason, sentence := check(t, log, applying(t, named)); reason != rpcerror.Shortage || !strings.Contains(sentence, "n-22") {
		t.Errorf("%s %s", reason, sentence)
	}
	if reason, sentence := check(t, log, applying(t, strings.Replace(named, ", n-22", "", 1))); reason != "" {
		t.Errorf("a range names nodes that are yet to come: %s %s", reason, sentence)
	}
}

func TestANodeIsNotHandedOverWhereThatWouldStopWhatItServes(t *testing.T) {
	log := fixture.New(t)
	claims := fixture.Claims("imap", "jmap")
	claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	log.RegisterAs("n-1", fixture.Instance("n-1"), claims)
	log.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: &storev1.ReportNode{
		Id: "n-1", Instance: fixture.Instance("n-1"), Reports: []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}},
	}}})
	activate := func(c *storev1.ActivateNode) (rpcerror.Reason, string) {
		c.Id = "n-1"
		return check(t, log, &storev1.Command{Command: &storev1.Command_ActivateNode{ActivateNode: c}})
	}
	if reason, _ := activate(&storev1.ActivateNode{}); reason != "" {
		t.Errorf("without a topology nothing is stopped: %s", reason)
	}
	log.Apply("name: web\npools:\n  - {name: all, services: [jmap], all: true}\n")
	if reason, sentence := activate(&storev1.ActivateNode{}); reason != rpcerror.NeedsAllowStop {
		t.Errorf("%s %s", reason, sentence)
	}
	for _, c := range []*storev1.ActivateNode{{AllowStop: true}, {Observe: true}} {
		if reason, _ := activate(c); reason != "" {
			t.Errorf("%v: %s", c, reason)
		}
	}
	log.Apply("name: both\npools:\n  - {name: all, services: [imap, jmap], all: true}\n")
	if reason, sentence := activate(&storev1.ActivateNode{}); reason != "" {
		t.Errorf("it has a slot: %s %s", reason, sentence)
	}
}

func TestAConflictIsNamedWithTheLinesOfTheFile(t *testing.T) {
	plan := &v1.Plan{
		Shortages: []*v1.Shortage{{Reason: reasons.Quote("pool imap gets 1 of 3.")}},
		Conflicts: []*v1.Conflict{
			{Reason: reasons.Quote("3 are asked for, and 1 node is in zone a1."), Rules: []*v1.Rule{
				{Path: "pools.imap.count", Line: 4, Text: reasons.Quote("3 nodes")}, {Path: "pools.imap.where", Line: 5, Text: reasons.Quote("zone a1")}, {Text: reasons.Quote("n-2 is drained")},
			}},
		},
	}
	want := "3 are asked for, and 1 node is in zone a1 (mail.yaml:4: pools.imap.count: 3 nodes; mail.yaml:5: pools.imap.where: zone a1; n-2 is drained)"
	if got := shortageSentence("mail.yaml", plan); got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
	plan.Conflicts = nil
	if got := shortageSentence("mail.yaml", plan); got != "pool imap gets 1 of 3" {
		t.Errorf("%s", got)
	}
}

func TestAnActivationStopsOnlyWhatTheTopologyImplies(t *testing.T) {
	const divided = "pools: [{name: read, services: [imap], count: 1, nodes: [n-1]}, {name: web, services: [jmap], count: %d}]"
	for name, c := range map[string]struct {
		pools, store string
		want         rpcerror.Reason
	}{
		"its pool has only one of its services": {fmt.Sprintf(divided, 1), "nfs", ""},
		"no pool has room":                      {"pools: [{name: all, services: [imap, jmap], count: 1, nodes: [n-1]}]", "nfs", rpcerror.NeedsAllowStop},
		"no pool has imap":                      {"pools: [{name: all, services: [jmap], all: true}]", "nfs", rpcerror.NeedsAllowStop},
		"it has local mailboxes":                {fmt.Sprintf(divided, 1), "local", rpcerror.NeedsAllowStop},
		"it has another store":                  {fmt.Sprintf(divided, 1), "other", rpcerror.NeedsAllowStop},
	} {
		log := fixture.New(t)
		register := func(id, store string, mode v1.AgentMode) {
			claims := fixture.Claims("imap", "jmap")
			claims.Mode = mode
			for _, service := range claims.GetServices() {
				service.Storage = store
			}
			log.RegisterAs(id, fixture.Instance(id), claims)
		}
		register("n-1", strings.Replace(c.store, "other", "nfs", 1), v1.AgentMode_AGENT_MODE_ACT)
		log.Apply("name: mail\n" + c.pools + "\n")
		register("n-2", c.store, v1.AgentMode_AGENT_MODE_OBSERVE)
		const serving = v1.ServiceState_SERVICE_STATE_SERVING
		reports := []*v1.ServiceReport{{Service: "imap", State: serving}, {Service: "jmap", State: serving}}
		log.Must(fsm.Command(&storev1.ReportNode{Id: "n-2", Instance: fixture.Instance("n-2"), Reports: reports}))
		if got, sentence := check(t, log, fsm.Command(&storev1.ActivateNode{Id: "n-2"})); got != c.want {
			t.Errorf("%s: got %q, want %q: %s", name, got, c.want, sentence)
		}
	}
}

func TestAnActivationStopsNoServiceBeforeItsFirstCheck(t *testing.T) {
	for _, schema := range []uint32{3, fsm.Schema} {
		log, claims := fixture.NewWithSchema(t, schema), fixture.Claims("imap", "jmap")
		want := func(when string, want rpcerror.Reason) {
			t.Helper()
			if got, sentence := check(t, log, fsm.Command(&storev1.ActivateNode{Id: "n-1"})); got != want {
				t.Errorf("schema %d, %s: got %q, want %q: %s", schema, when, got, want, sentence)
			}
		}
		claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
		log.RegisterAs("n-1", fixture.Instance("n-1"), claims)
		log.Apply("name: web\npools: [{name: all, services: [jmap], all: true}]\n")
		want("before the first report", "")
		reports := []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STARTING}}
		log.Must(fsm.Command(&storev1.ReportNode{Id: "n-1", Instance: fixture.Instance("n-1"), Reports: reports}))
		want("without a slot", rpcerror.NeedsAllowStop)
		log.Apply("name: mail\npools: [{name: all, services: [imap], all: true}]\n")
		if schema == 3 {
			want("with a slot, but not in its set", rpcerror.NeedsAllowStop)
		} else {
			want("with a slot", "")
		}
		reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, CheckFailed: true}}
		log.Must(fsm.Command(&storev1.ReportNode{Id: "n-1", Instance: fixture.Instance("n-1"), Reports: reports}))
		want("after the check", "")
	}
}
