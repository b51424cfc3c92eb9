package fsm_test

import (
	"slices"
	"testing"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/fsm/schema"
	"roster/integration/rig/fixture"
	"roster/internal/node"
	"roster/internal/slice"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// lastRelease returns a cluster whose member still reads only the fifth schema.
func lastRelease(t *testing.T) *fixture.Log {
	log := fixture.NewWithSchema(t, schema.Fifth)
	log.PutMember("m1", "", schema.Fifth)
	return log
}

// observe registers a node that only observes. It reports its one service as serving, or else as stopped.
func observe(log *fixture.Log, id string, claim *v1.ServiceClaim, serves bool) {
	claims := fixture.Claims(claim.GetName())
	claim.Endpoints = claims.GetServices()[0].GetEndpoints()
	claims.Mode, claims.Services[0] = v1.AgentMode_AGENT_MODE_OBSERVE, claim
	log.Machine.State().DropNewerFields(claims)
	log.RegisterAs(id, fixture.Instance(id), claims)
	report := &v1.ServiceReport{Service: claim.GetName(), State: v1.ServiceState_SERVICE_STATE_STOPPED}
	if serves {
		report.State = v1.ServiceState_SERVICE_STATE_SERVING
	}
	for range 2 { // the first report changes the set
		n := log.Machine.State().Node(id)
		log.Must(fsm.Command(&storev1.ReportNode{Id: id, Instance: n.GetInstance(), ReportedGeneration: n.GetGeneration(), Reports: []*v1.ServiceReport{report}}))
	}
}

func TestTheDovecotsThatServedBeforeTheUpgradeKeepTheirClients(t *testing.T) {
	log := lastRelease(t)
	dovecot := func(id string, serves bool) {
		observe(log, id, &v1.ServiceClaim{Name: "imap", Daemon: "dovecot", Storage: "nfs"}, serves)
	}
	want := func(when string, ids ...string) {
		t.Helper()
		s := log.Machine.State()
		rule := planner.Cluster(s, s.Effective(), s.Time()).Traffic(nil)
		open := slice.Filter(s.Nodes(), func(n *v1.Node) bool { return rule.GetsClients(n, "imap") })
		if got := slice.Map(open, (*v1.Node).GetId); !slices.Equal(got, ids) {
			t.Errorf("%s, %v get clients", when, got)
		}
	}
	dovecot("a", true)
	dovecot("b", true)
	dovecot("spare", false)
	want("before the schema rises", "a", "b")
	log.PutMember("m1", "", schema.Sixth)
	want("afterwards", "a", "b")
	dovecot("spare", true)
	dovecot("new", true)
	want("beside further Dovecots", "a", "b")
	dovecot("b", false)
	dovecot("b", true)
	want("after a restart", "a", "b")
	log.SetState("a", v1.NodeState_NODE_STATE_DOWN)
	want("after a loss", "b")
	log.SetState("a", v1.NodeState_NODE_STATE_UP)
	dovecot("a", true)
	log.Apply("{name: x, pools: [{name: all, services: [imap], all: true, users: by-name}]}")
	want("until the groups begin", "a", "b")
}

func TestAnMTAIsBoundToItsDiskOnlyWhileItDeliversThere(t *testing.T) {
	const smtp = "smtp-inbound"
	log := lastRelease(t)
	store := func(deliversTo string) string {
		observe(log, "a", &v1.ServiceClaim{Name: smtp, LocalQueue: true, DeliversTo: deliversTo}, true)
		return node.Store(log.Machine.State().Node("a"), smtp)
	}
	got := []string{store(node.Local), store("")}
	log.PutMember("m1", "", schema.Sixth)
	got = append(got, store(""), store(node.Local), store(""))
	if !slices.Equal(got, []string{"", "", "", node.Local, ""}) {
		t.Errorf("its stores are %q", got)
	}
}
