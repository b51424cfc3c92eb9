package doctor

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/slice"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const (
	snapshotFile = v1.BackupKind_BACKUP_KIND_SNAPSHOT
	topologyFile = `{name: t, pools: [{name: all, services: [imap, smtp-outbound], count: 3}], services: [{name: smtp-outbound, domains: [%s]}]}`
)

// site has three Stalwarts with members, and all that the checklist asks for.
type site struct {
	*fixture.Log
	status *v1.Status
	setups map[string]*peerv1.MemberSetup
}

func newSite(t *testing.T) *site {
	now := timestamppb.Now()
	works := v1.BalancerState_BALANCER_STATE_WORKS
	s := &site{Log: fixture.New(t), setups: map[string]*peerv1.MemberSetup{}, status: &v1.Status{
		Time: now, Survival: &v1.Survival{}, Services: map[string]*v1.ServiceStatus{"imap": {Nodes: []string{"n1"}}, "smtp-outbound": {}},
		Balancers: []*v1.Balancer{{Name: "a", State: works}, {Name: "b", State: works}},
		Verifiers: []*v1.VerifierStatus{{Name: "office", Ok: true, DeliveryTime: now}},
	}}
	for i := 1; i <= 3; i++ {
		id, member := fmt.Sprint("n", i), fmt.Sprint("m", i)
		claims := fixture.Claims("imap", "smtp-outbound")
		for _, c := range claims.GetServices() {
			c.Driver, c.Daemon, c.Storage = "stalwart", "stalwart", "main"
		}
		s.RegisterAs(id, fixture.Instance(id), claims)
		s.PutMember(member, "1", fsm.Schema)
		s.status.Nodes = append(s.status.Nodes, &v1.NodeStatus{Id: id})
		s.status.Members = append(s.status.Members, &v1.StatusMember{Id: s.memberID(i), Name: member, Address: fmt.Sprintf("192.0.2.%d:7401", i), Voter: true})
		s.setups[s.memberID(i)] = &peerv1.MemberSetup{SnapshotTime: now}
		s.report(i, &v1.StoreTimeouts{Postgresql: true})
	}
	s.Apply(fmt.Sprintf(topologyFile, "example.org"))
	s.share("a", "192.0.2.7")
	s.share("b", "192.0.2.7")
	s.verify(&v1.VerifyResult{Via: "a"})
	s.do(&storev1.NoteBackup{Kind: snapshotFile, Address: "192.0.2.9"})
	return s
}

func (s *site) do(command proto.Message) { s.Must(fsm.Command(command)) }

func (s *site) share(balancer, address string) {
	s.do(&storev1.ReportRenderer{Name: balancer, SharedAddress: address, Ports: []*v1.BalancerPort{{Service: "imap", Port: 143}}})
}

func (s *site) memberID(i int) string {
	return slice.Find(s.Machine.State().Members(), (*v1.Member).GetName, fmt.Sprint("m", i)).GetId()
}

func (s *site) report(i int, timeouts *v1.StoreTimeouts, services ...*v1.ServiceReport) {
	id := fmt.Sprint("n", i)
	s.do(&storev1.ReportNode{
		Id: id, Instance: fixture.Instance(id), Reports: services, HostMembers: []string{s.memberID(i)},
		Daemons: []*v1.DaemonReport{{Name: "stalwart", StoreTimeouts: timeouts}},
	})
}

func (s *site) reportAll(timeouts *v1.StoreTimeouts) {
	for i := 1; i <= 3; i++ {
		s.report(i, timeouts)
	}
}

func (s *site) verify(r *v1.VerifyResult) {
	r.Service, r.Outcome = "imap", v1.VerifyOutcome_VERIFY_OUTCOME_PASSED
	round := &v1.VerifyRound{StartTime: timestamppb.Now(), Results: []*v1.VerifyResult{r}}
	s.do(&storev1.ReportVerifier{Name: "office", Round: round, Age: durationpb.New(0), Interval: durationpb.New(time.Minute)})
}

func (s *site) place(id, region, zone string) {
	s.do(&storev1.UpdateNode{Id: id, Region: &region, Zone: &zone})
}

func (s *site) find(effect string) {
	s.status.Findings = append(s.status.Findings, &v1.Finding{
		Severity: v1.Severity_SEVERITY_DEGRADED, Cause: reasons.New(reasons.NodeDown, "node", "n1"), Effects: []*v1.Reason{{Code: effect}},
	})
}

func (s *site) checklist() []*v1.ChecklistItem {
	return Checklist(Input{State: s.Machine.State(), Status: s.status, Setups: s.setups})
}

func (s *site) item(name string) *v1.ChecklistItem {
	return slice.Find(s.checklist(), (*v1.ChecklistItem).GetName, name)
}

// openCauses returns each open item that Roster can test, with the codes of its causes.
func (s *site) openCauses() (all []string) {
	for _, item := range s.checklist() {
		if item.GetState() == open && !item.GetNeedsPerson() {
			all = append(all, fmt.Sprint(item.GetName(), " ", codesOf(item)))
		}
	}
	return all
}

func TestEachLackOpensOnlyItsOwnItem(t *testing.T) {
	later := func(s *site) { s.status.Time = timestamppb.New(time.Now().Add(3 * 24 * time.Hour)) }
	for name, c := range map[string]struct {
		change     func(*site)
		item, code string
	}{
		"nothing":         {change: func(*site) {}},
		"an unsafe state": {func(s *site) { s.find(reasons.EffectExposed) }, "safety", reasons.NodeDown},
		"a fault":         {func(s *site) { s.find(reasons.EffectServed) }, "status", reasons.NodeDown},
		"planned work":    {change: func(s *site) { s.find(reasons.EffectServed); s.status.Findings[0].Planned = true }},
		"two voters":      {func(s *site) { s.status.Members[0].Voter = false }, "members", reasons.TooFewMembers},
		"two members on one node": {func(s *site) {
			s.do(&storev1.ReportNode{Id: "n3", Instance: fixture.Instance("n3"), HostMembers: []string{s.memberID(2), s.memberID(3)}})
		}, "members", reasons.MembersTogether},
		"two members in one of three zones": {func(s *site) {
			s.Register("n4", "imap")
			for id, zone := range map[string]string{"n1": "a", "n2": "a", "n3": "b", "n4": "c"} {
				s.place(id, "eu", zone)
			}
		}, "members", reasons.MembersTogether},
		"two regions": {func(s *site) { s.place("n1", "eu", ""); s.place("n2", "us", "") }, "timing", reasons.ProfileNotWAN},
		"a far node without a member": {change: func(s *site) {
			s.Register("n4", "imap")
			for id, region := range map[string]string{"n1": "eu", "n2": "eu", "n3": "eu", "n4": "us"} {
				s.place(id, region, "")
			}
		}},
		"a full disk":          {func(s *site) { s.setups[s.memberID(2)].SnapshotFailure = "full" }, "snapshots", reasons.NightlyFails},
		"a member never heard": {func(s *site) { delete(s.setups, s.memberID(2)) }, "snapshots", reasons.NightlyMissing},
		"a node that is down":  {func(s *site) { s.SetState("n2", v1.NodeState_NODE_STATE_DOWN) }, "nodes", reasons.AgentCheckFails},
		"a node that observes": {func(s *site) {
			claims := fixture.Claims("imap")
			claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
			s.RegisterAs("n4", fixture.Instance("n4"), claims)
			s.status.Nodes = append(s.status.Nodes, &v1.NodeStatus{Id: "n4"})
		}, "nodes", reasons.NodesUnmanaged},
		"a warning of an agent": {func(s *site) {
			s.report(2, nil, &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED, Notices: []*v1.Notice{{Code: "A", Text: "a"}}})
		}, "nodes", reasons.AgentCheckFails},
		"a long timeout": {func(s *site) {
			s.report(2, &v1.StoreTimeouts{Postgresql: true, TooLong: []string{"tcp_keepalives_idle"}})
		}, "postgresql", reasons.TimeoutsTooLong},
		"unread timeouts":     {func(s *site) { s.reportAll(&v1.StoreTimeouts{Postgresql: true, Unknown: "refused"}) }, "postgresql", reasons.TimeoutsUnknown},
		"unreported timeouts": {func(s *site) { s.reportAll(nil) }, "postgresql", reasons.TimeoutsUnknown},
		"another database":    {change: func(s *site) { s.reportAll(&v1.StoreTimeouts{}) }},
		"unknown losses":      {func(s *site) { s.status.Survival = nil }, "survive", reasons.SurvivalUnknown},
		"a harmful loss":      {func(s *site) { s.status.Survival.Harmful = []*v1.Reason{{Code: reasons.NodeLossHarms}} }, "survive", reasons.NodeLossHarms},
		"an untested spare": {func(s *site) {
			s.status.Spares = []*v1.Spare{{Node: "n3", Services: []*v1.ServiceHealth{{Service: "imap"}}}}
		}, "spares", reasons.SparesUntested},
		"no domains":                  {func(s *site) { s.Apply(fmt.Sprintf(topologyFile, "")) }, "senders", reasons.SenderDomainsUnset},
		"no balancer":                 {func(s *site) { s.status.Balancers = nil }, "balancer", reasons.BalancerMissing},
		"unknown balancer":            {func(s *site) { s.status.Balancers[0].State = 0 }, "second-balancer", reasons.BalancerAlone},
		"no shared address":           {func(s *site) { s.share("a", ""); s.share("b", "") }, "second-balancer", reasons.BalancersApart},
		"two addresses":               {func(s *site) { s.share("b", "192.0.2.8") }, "second-balancer", reasons.BalancersApart},
		"shared with a dead balancer": {func(s *site) { s.share("b", ""); s.share("c", "192.0.2.7") }, "second-balancer", reasons.BalancersApart},
		"no verifier":                 {func(s *site) { s.status.Verifiers = nil }, "verifier", reasons.VerifierMissing},
		"a failed test":               {func(s *site) { s.status.Verifiers[0].Failed = 1 }, "verifier", reasons.NoMailVerified},
		"only nodes tested": {func(s *site) {
			s.do(&storev1.ForgetVerifier{Name: "office"})
			s.verify(&v1.VerifyResult{Node: "n1"})
		}, "verifier", reasons.PublicUntested},
		"an old backup": {func(s *site) {
			later(s)
			for _, setup := range s.setups {
				setup.SnapshotTime = s.status.GetTime()
			}
		}, "backup", reasons.BackupOld},
		"the backup's host has got a member": {func(s *site) { s.status.Members[0].Address = "192.0.2.9:7401" }, "backup", reasons.BackupMissing},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			c.change(s)
			var want []string
			if c.item != "" {
				want = []string{c.item + " [" + c.code + "]"}
			}
			if got := s.openCauses(); !slices.Equal(got, want) {
				t.Fatalf("open are %v, and not %v", got, want)
			}
			if item := s.item(c.item); item != nil && (item.GetCommand() == "" || reasons.Lacking(item.GetFix()) != nil) {
				t.Errorf("the item has no whole step: %v", item)
			}
		})
	}
}

func TestAnAcceptanceCoversOnlyTheCausesThatTheOperatorSaw(t *testing.T) {
	s := newSite(t)
	s.status.Survival.Harmful = []*v1.Reason{{Code: reasons.PlaceLossHarms}}
	acceptances, refusal := Accept(s.checklist(), []string{"survive"}, "one store")
	if refusal != nil {
		t.Fatal(reasons.Key(refusal))
	}
	s.do(&storev1.AcceptItems{Acceptances: acceptances})
	if item := s.item("survive"); item.GetState() != accepted || item.GetAcceptance().GetActor() == "" || item.GetAcceptance().GetTime() == nil {
		t.Errorf("the accepted item is %v", item)
	}
	s.status.Survival.Harmful = append(s.status.Survival.Harmful, &v1.Reason{Code: reasons.NodeLossHarms})
	if state := s.item("survive").GetState(); state != open {
		t.Errorf("with a further cause, the item is %v", state)
	}
}

func TestAnUnsafeStateCannotBeAccepted(t *testing.T) {
	s := newSite(t)
	s.find(reasons.EffectMailAtRisk)
	for item, code := range map[string]string{"safety": reasons.ItemUnsafe, "status": reasons.ItemNotOpen, "all": reasons.NoSuchItem} {
		if acceptances, refusal := Accept(s.checklist(), []string{"on-call", item}, "we know"); refusal.GetCode() != code || acceptances != nil {
			t.Errorf("accepting %s gives %v, %v", item, acceptances, refusal)
		}
	}
	s.do(&storev1.AcceptItems{Acceptances: []*v1.Acceptance{{Item: "safety", Codes: []string{reasons.NodeDown}, Reason: "stored somehow"}}})
	if state := s.item("safety").GetState(); state != open {
		t.Errorf("with a stored acceptance, the item is %v", state)
	}
}
