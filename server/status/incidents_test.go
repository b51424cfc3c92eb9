package status

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

var update = flag.Bool("update", false, "write the statuses of the incidents")

const fiveHosts = `name: mail
pools:
  - {name: mailbox, services: [imap, jmap, webdav], count: 2}
  - {name: smtp, services: [smtp-inbound, smtp-outbound], count: 2}
services: [{name: imap, floor: 2}]
`

// site has mail-1 and mail-2 in pool mailbox, mail-3 and mail-4 in pool smtp, and the spare mail-5.
type site struct {
	*fixture.Log
	t  *testing.T
	in Input
}

func newSite(t *testing.T, daemon, topology string) *site {
	s := &site{fixture.New(t), t, Input{Leader: "m1", AnsweredBy: "m1", Voters: []string{"m1", "m2", "m3"}, Contacts: map[string]Contact{}}}
	for i, id := range s.in.Voters {
		s.in.Contacts[id] = Contact{}
		s.Must(fsm.Command(&storev1.PutMember{Member: &v1.Member{
			Id: id, Name: id, Address: fmt.Sprintf("10.0.0.%d:7401", i+1), RaftAddress: fmt.Sprintf("10.0.0.%d:7400", i+1), MaxSchema: fsm.Schema,
		}}))
	}
	for i := range 5 {
		id, claims := fmt.Sprint("mail-", i+1), fixture.Claims("imap", "jmap", "webdav", "smtp-inbound", "smtp-outbound")
		for _, c := range claims.GetServices() {
			c.Daemon, c.Storage = daemon, "main"
			c.UserProxy = daemon == "dovecot" // two nodes start before the pool has `users`
		}
		s.RegisterAs(id, fixture.Instance(id), claims)
	}
	s.Apply(topology)
	advance(t, s.Log)
	settleOrder(s.Log)
	time.Sleep(3 * time.Hour)
	return s
}

func (s *site) lose(nodes ...string) {
	for _, id := range nodes {
		s.SetState(id, v1.NodeState_NODE_STATE_DOWN)
	}
}

func (s *site) fail(id string, check bool, detail string) {
	report(s.Log, id, func(r *storev1.ReportNode) {
		for _, one := range r.GetReports() {
			one.ChangeTime, one.CheckFailed, one.Detail = timestamppb.Now(), check, strings.ReplaceAll(detail, "SERVICE", one.GetService())
			if !check {
				one.State, one.Gone = v1.ServiceState_SERVICE_STATE_FAILING, true
			}
		}
	})
}

func (s *site) safeMode(mode *v1.SafeMode) {
	mode.RegisteredNodeCount = 5
	s.Must(fsm.Command(&storev1.SetNodeStates{SafeMode: &storev1.SafeModeChange{SafeMode: mode}}))
}

// shareUsers gives half of the users to mail-1 and to mail-2. No agent can fence.
func (s *site) shareUsers() {
	for _, spare := range []string{"mail-3", "mail-4", "mail-5"} {
		s.Remove(spare)
	}
	table, half := &v1.UserTable{Store: "main", Epoch: 1, Version: 1, Grouping: v1.Grouping_GROUPING_BY_NAME}, usergroup.All().First(128)
	for i, own := range [][]byte{half.Bytes(), usergroup.All().Without(half).Bytes()} {
		id := fmt.Sprint("mail-", i+1)
		table.Hosts = append(table.Hosts, &v1.UserHost{Node: id, Instance: fixture.Instance(id), Ticket: id, Address: id, Routed: own, Owned: own, Open: own})
		report(s.Log, id, func(r *storev1.ReportNode) {
			r.Daemons = []*v1.DaemonReport{{Name: "dovecot", Users: &v1.UserReport{
				Store: "main", Ticket: id, Epoch: 1, Version: 1, Grouping: table.GetGrouping(), Owned: own, Open: own, Guard: &v1.UserGuard{Proven: true},
			}}}
		})
	}
	s.Apply(strings.Replace(dovecotHosts, "count: 2", "count: 2, users: by-name", 1))
	settleOrder(s.Log)
	table.Hosts[1].NotFenced = reasons.New(reasons.NoFence, "cause", "no_command")
	s.Must(fsm.Command(&storev1.PutUserTable{Table: table}))
}

// addUnguarded adds a node whose Dovecot runs without its guard.
func (s *site) addUnguarded(id string) {
	s.RegisterAs(id, fixture.Instance(id), proto.CloneOf(s.Machine.State().Node("mail-1").GetClaims()))
	table := proto.CloneOf(s.Machine.State().UserTable("main"))
	table.Version, table.Hosts = 2, append(table.Hosts, &v1.UserHost{Node: id, Ticket: id, Address: id})
	report(s.Log, id, func(r *storev1.ReportNode) {
		r.Daemons = []*v1.DaemonReport{{Name: "dovecot", Running: true, Users: &v1.UserReport{
			Store: "main", Ticket: id, Grouping: table.GetGrouping(), Guard: &v1.UserGuard{Fault: "a line is missing; fix: add it"},
		}}}
	})
	s.Must(fsm.Command(&storev1.PutUserTable{Table: table, ExpectedVersion: 1}))
}

// reportAgain repeats the last report of a node with a change.
func (s *site) reportAgain(id string, change func(*storev1.ReportNode)) {
	report(s.Log, id, func(r *storev1.ReportNode) {
		r.Daemons = proto.CloneOf(s.Machine.State().Node(id)).GetDaemons()
		change(r)
	})
}

const (
	dovecotHosts = "{name: mail, pools: [{name: mailbox, services: [imap], count: 2}]}"
	// lostStore is what an agent of 0.2.0 reports.
	lostStore = "check: the daemon does not work: daemon stalwart: Stalwart cannot read its store: status 500"
)

var incidents = []struct {
	name, daemon, topology string
	happen                 func(*site)
	// effect and cause are codes of the only finding. Its next step has the command.
	effect, cause, command string
}{
	{"healthy", "stalwart", fiveHosts, func(*site) {}, "", "", ""},
	{"node-down", "stalwart", fiveHosts, func(s *site) {
		s.lose("mail-2")
		advance(s.t, s.Log)
	}, reasons.EffectServed, reasons.NodeDown, "systemctl start roster-agent"},
	{"store-lost-on-one-node", "stalwart", fiveHosts, func(s *site) { s.fail("mail-2", true, lostStore) },
		reasons.EffectBelowFloor, reasons.DaemonFails, "roster agent check"},
	{"store-lost-everywhere", "stalwart", fiveHosts, func(s *site) {
		sick := []string{"mail-1", "mail-2", "mail-3", "mail-4"}
		for _, id := range sick {
			s.fail(id, true, lostStore)
		}
		s.safeMode(&v1.SafeMode{FailingNodes: sick, FailingNodeCount: 4})
	}, reasons.EffectUnserved, reasons.DaemonFails, "roster agent check"},
	{"network-cut", "stalwart", fiveHosts, func(s *site) {
		s.safeMode(&v1.SafeMode{SilentNodes: []string{"mail-2", "mail-4", "mail-5"}, SilentNodeCount: 3})
		s.lose("mail-2", "mail-4", "mail-5")
	}, reasons.EffectUnknown, reasons.SafeModeSilent, "nc -vz 10.0.0.1 7401"},
	{"quorum-lost", "stalwart", fiveHosts, func(s *site) {
		s.in.Leader, s.in.Stale, s.in.Contacts["m2"], s.in.Contacts["m3"] = "", true, Contact{Silent: true}, Contact{Silent: true}
	}, reasons.EffectUnknown, reasons.MembersSilent, "systemctl start roster-server"},
	{"repair-frozen", "stalwart", fiveHosts, func(s *site) {
		freezeScope(s.Log, "f-1a2b", "all", 4*time.Hour)
		s.lose("mail-1")
	}, reasons.EffectBelowFloor, reasons.NodeDown, "roster unfreeze f-1a2b"},
	{"repair-needs-approval", "stalwart", fiveHosts + "policy: {repair: approve}", func(s *site) { s.lose("mail-1") },
		reasons.EffectBelowFloor, reasons.NodeDown, "roster plan approve "},
	{"canary-failed", "stalwart", fiveHosts, func(s *site) {
		s.Apply(strings.Replace(fiveHosts, "count: 2", "count: 3", 1) + "policy: {rollout: {canary: 1, bake: 5m}}")
		s.Move("mail-5", v1.Action_ACTION_START, "mailbox", "test", "imap", "jmap", "webdav")
		s.fail("mail-5", false, "SERVICE at 10.0.0.15: connection refused")
		settleCanary(s.Log, &storev1.SettleCanary{Failure: reasons.New(reasons.ServiceFails, "service", "imap", "node", "mail-5")})
	}, reasons.EffectServed, reasons.DaemonFails, "roster rollout abort"},
	{"users-offline", "dovecot", dovecotHosts, func(s *site) {
		s.shareUsers()
		s.lose("mail-2")
	}, reasons.UsersOffline, reasons.NodeDown, "roster node fenced mail-2"},
	{"host-replaced-without-a-fence", "dovecot", dovecotHosts, func(s *site) {
		s.shareUsers()
		s.lose("mail-2")
		s.Must(fsm.Command(&storev1.ReplaceNode{Id: "mail-2"}))
	}, reasons.UsersOffline, reasons.NodeDown, "roster node fenced mail-2"},
	{"host-with-a-member-fenced", "dovecot", dovecotHosts, func(s *site) {
		s.shareUsers()
		s.reportAgain("mail-2", func(r *storev1.ReportNode) { r.HostMembers = []string{"m2"} })
		s.in.Contacts["m2"] = Contact{Silent: true}
		s.lose("mail-2")
		s.Must(fsm.Command(&storev1.ConfirmFenced{Id: "mail-2"}))
	}, reasons.UsersOffline, reasons.NodeDown, "roster status --watch"},
	{"dovecot-runs-without-its-guard", "dovecot", dovecotHosts, func(s *site) {
		s.shareUsers()
		s.Apply(strings.Replace(dovecotHosts, "count: 2", "count: 3, users: by-name", 1))
		s.addUnguarded("mail-6")
		settleOrder(s.Log)
	}, reasons.EffectMailAtRisk, reasons.NoUserGuard, "roster agent check"},
	{"pool-lacks-a-node", "stalwart", fiveHosts, func(s *site) {
		s.Must(fsm.Command(&storev1.CordonNode{Id: "mail-5", Cordoned: true, Reason: "new disk"}))
		s.Apply(strings.Replace(fiveHosts, "count: 2", "count: 3", 1))
		advance(s.t, s.Log)
		settleOrder(s.Log)
	}, reasons.EffectNone, reasons.PoolShort, "roster event list --node mail-5"},
}

// The command line turns the files that this test writes into its golden screens.
func TestAnIncidentIsOneFinding(t *testing.T) {
	for _, c := range incidents {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				site := newSite(t, c.daemon, c.topology)
				c.happen(site)
				site.in.State, site.in.Now = site.Machine.State(), time.Now().Add(5*time.Second)
				s := new(Cache).Compute(site.in)
				compareStatus(t, "testdata/incidents/"+c.name+".txtpb", s)
				if len(s.GetFindings()) != min(len(c.cause), 1) {
					t.Fatalf("the causes are %q", reasons.Keys(slice.Map(s.GetFindings(), (*v1.Finding).GetCause)))
				}
				for _, f := range s.GetFindings() {
					if f.GetEffects()[0].GetCode() != c.effect || f.GetCause().GetCode() != c.cause || !strings.Contains(reasons.Text(f.GetFix()), "`"+c.command) {
						t.Errorf("the finding is %v", f)
					}
				}
			})
		})
	}
}

func compareStatus(t *testing.T, file string, s *v1.Status) {
	s, stored := proto.CloneOf(s), &v1.Status{}
	s.Problems, s.Sentences, s.Shortages, s.Plans, s.Rollout.Waiting = nil, nil, nil, nil, nil
	if *update {
		if err := os.WriteFile(file, []byte(strings.ReplaceAll(prototext.Format(s), ":  ", ": ")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(file)
	if err == nil {
		err = prototext.Unmarshal(text, stored)
	}
	if diff := cmp.Diff(stored, s, protocmp.Transform()); err != nil || diff != "" {
		t.Errorf("%s differs (%v); if that is right, run this test with -update:\n%s", file, err, diff)
	}
}

func TestTheEffectOfAnUnknownGuardIsUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "dovecot", dovecotHosts)
		s.shareUsers()
		s.reportAgain("mail-2", func(r *storev1.ReportNode) { r.Daemons[0].Users.Guard = &v1.UserGuard{Unknown: "doveconf hangs"} })
		found := of(s.Machine.State()).GetFindings()
		if len(found) == 0 || found[0].GetCause().GetCode() != reasons.NoUserGuard || !slices.Equal(reasons.Keys(found[0].GetEffects()), []string{reasons.EffectUnknown}) {
			t.Errorf("the findings are %v", found)
		}
	})
}

func TestADovecotThatFailsInAFrozenDrainIsOneFinding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "dovecot", dovecotHosts)
		s.shareUsers()
		drain(s.Log, "mail-2", time.Hour)
		s.Move("mail-2", v1.Action_ACTION_DRAIN, "mailbox", "test", "imap")
		freezeScope(s.Log, "f-1a2b", "all", 4*time.Hour)
		s.reportAgain("mail-2", func(r *storev1.ReportNode) { r.Daemons[0].Users.Fails = true })
		found := of(s.Machine.State()).GetFindings()
		first, causes := found[0], slice.Map(found, causeOf)
		if causes[0] != reasons.UserHostFails || slices.Contains(causes, reasons.Frozen) || first.GetFix().GetArgs()["command"] != "roster agent check" ||
			slice.Find(first.GetActions(), (*v1.Reason).GetCode, reasons.RepairHeld) == nil {
			t.Errorf("the findings are %v", found)
		}
	})
}

func TestManyNodesWithOneFaultAreOneFindingAndAnotherFaultIsASecond(t *testing.T) {
	s := &site{Log: fixture.New(t)}
	s.PutMember("m1", "", fsm.Schema)
	s.Apply("{name: x, pools: [{name: all, services: [imap], all: true}]}")
	for i := range 30 {
		id := fmt.Sprint("n-", i)
		s.Register(id, "imap")
		s.Move(id, v1.Action_ACTION_START, "all", "test", "imap")
		if s.Obey(id); i > 1 {
			s.fail(id, false, fmt.Sprintf("%s:143 refuses after %dms", id, i))
		}
	}
	s.fail("n-1", false, "the disk is full")
	found := of(s.Machine.State()).GetFindings()
	sizes := slice.Map(found, func(f *v1.Finding) int { return strings.Count(f.GetCause().GetArgs()["nodes"], "n-") })
	if !slices.Equal(sizes, []int{1, 28}) {
		t.Errorf("the findings name %v nodes: %v", sizes, found[len(found)-1])
	}
}

func TestAFaultComesBeforeTheShortageOfADrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", "{name: x, pools: [{name: all, services: [imap], count: 5}]}")
		drain(s.Log, "mail-5", time.Hour)
		advance(t, s.Log)
		s.fail("mail-1", true, lostStore)
		found := of(s.Machine.State()).GetFindings()
		codes := slice.Map(found, causeOf)
		if !slices.Equal(codes, []string{reasons.DaemonFails, reasons.PoolShort, reasons.NodeDrainDone}) || found[1].GetFix().GetArgs()["command"] != "roster node list" {
			t.Errorf("the findings are %v", found)
		}
	})
}

// maintain begins a maintenance of mail-5 with a command, and takes it to a phase.
func (s *site) maintain(until v1.MaintenancePhase) (run uint64) {
	run = s.Must(fsm.Command(&storev1.StartMaintenance{Nodes: []string{"mail-5"}, Settings: &v1.MaintenanceSettings{Work: maintenance.Reboot}})).GetIndex()
	for phase := maintenance.Pending; phase < until; phase++ {
		s.Must(fsm.Command(&storev1.AskMaintenance{Run: run}))
		s.Must(fsm.Command(&storev1.AdvanceMaintenance{Run: run, Node: "mail-5", Phase: phase, NextPhase: phase + 1, Facts: &storev1.MemberFacts{Voters: s.in.Voters}}))
		advance(s.t, s.Log)
	}
	return run
}

func TestAFailedMaintenanceIsTheOnlyCauseOfItsShortage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", "{name: x, pools: [{name: all, services: [imap], count: 5}]}")
		s.Must(fsm.Command(&storev1.ReportMaintenance{Run: s.maintain(maintenance.Working), Node: "mail-5", Outcome: v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_FAILED}))
		found := of(s.Machine.State()).GetFindings()
		if len(found) != 1 || found[0].GetCause().GetCode() != reasons.MaintenanceStopped || !strings.Contains(reasons.Text(found[0].GetFix()), "resume -- COMMAND`") {
			t.Errorf("the findings are %v", found)
		}
	})
}

func TestARenewedCertificateDegradesNothingWhileItsServicesFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", fiveHosts)
		for id, is := range map[string]v1.Validity{"mail-1": v1.Validity_VALIDITY_EXPIRED, "mail-2": v1.Validity_VALIDITY_VALID} {
			report(s.Log, id, func(r *storev1.ReportNode) {
				slice.Find(r.GetReports(), (*v1.ServiceReport).GetService, "imap").Certificate = is
			})
		}
		if got := of(s.Machine.State()); got.GetState() != v1.StatusState_STATUS_STATE_OK || len(got.GetFindings()) > 0 {
			t.Errorf("the state is %v, with %v", got.GetState(), got.GetFindings())
		}
	})
}

func TestAMaintenanceDoesNotRepeatTheUnknownHealthThatItWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", "{name: x, pools: [{name: all, services: [imap], count: 5}]}")
		notice := &v1.Notice{Unknown: v1.Observed_OBSERVED_HEALTH, Text: "refused-login"}
		run := s.maintain(maintenance.Working)
		s.Must(fsm.Command(&storev1.ReportMaintenance{Run: run, Node: "mail-5", Outcome: v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED, NoReboot: true}))
		s.Must(fsm.Command(&storev1.AdvanceMaintenance{Run: run, Node: "mail-5", Phase: maintenance.Returning, NextPhase: maintenance.Baking}))
		advance(t, s.Log)
		report(s.Log, "mail-5", func(r *storev1.ReportNode) { r.Reports[0].Notices = []*v1.Notice{notice} })
		s.Must(fsm.Command(&storev1.AdvanceMaintenance{
			Run: run, Node: "mail-5", Phase: maintenance.Baking, NextPhase: maintenance.Baking, Waiting: reasons.OfNotice(notice, "mail-5", "imap"),
		}))
		causes := reasons.Texts(slice.Map(of(s.Machine.State()).GetFindings(), (*v1.Finding).GetCause))
		if strings.Count(strings.Join(causes, " "), notice.GetText()) != 1 {
			t.Error(causes)
		}
	})
}

func TestFaultsOfTwoFileServersAreTwoFindings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", fiveHosts)
		s.fail("mail-1", true, "nfs1 does not answer")
		s.fail("mail-3", true, "nfs2 does not answer")
		if found := slice.Map(of(s.Machine.State()).GetFindings(), causeOf); !slices.Equal(found, []string{reasons.DaemonFails, reasons.DaemonFails}) {
			t.Errorf("the findings are %v", found)
		}
	})
}

func TestAHostThatClosesItsMailboxesIsNotPoweredOffAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "dovecot", dovecotHosts)
		s.shareUsers()
		s.reportAgain("mail-2", func(r *storev1.ReportNode) {
			r.Daemons[0].Users.Fails = true
			slice.Find(r.GetReports(), (*v1.ServiceReport).GetService, "imap").CheckFailed = true
		})
		table := proto.CloneOf(s.Machine.State().UserTable("main"))
		table.Version, table.Hosts[1].Owned = 2, nil
		s.Must(fsm.Command(&storev1.PutUserTable{Table: table, ExpectedVersion: 1}))
		for _, want := range []string{reasons.FixRun, reasons.Quoted} {
			first := of(s.Machine.State()).GetFindings()[0]
			if first.GetActions()[0].GetCode() != reasons.UsersStillOpen || first.GetFix().GetCode() != want {
				t.Errorf("the finding is %v", first)
			}
			// A maintenance prints this reason as it is.
			outage := Input{State: s.Machine.State(), Now: time.Now()}.cluster().Users().Findings().Outages[0]
			if _, fix := reasons.CutFix(outage); (fix != nil) != (want == reasons.Quoted) {
				t.Errorf("the outage is %v", outage)
			}
			time.Sleep(time.Minute)
		}
	})
}
