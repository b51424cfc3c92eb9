package status

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/evidence"
	"roster/internal/explain"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// faultCodes returns the cause and the worst effect of each finding that is not a note.
func faultCodes(s *v1.Status) (all []string) {
	for _, f := range s.GetFindings() {
		if len(f.GetEffects()) > 0 {
			all = append(all, f.GetCause().GetCode()+" "+explain.WorstEffect(f.GetEffects()...).GetCode())
		}
	}
	return all
}

// tellOfRounds reports the same round until its failures count. "n-1 lb:read" means that the test of imap passes on
// that node, and fails at that balancer and step.
func tellOfRounds(log *fixture.Log, results string, mailboxes ...*v1.VerifyMailbox) {
	for number := range int64(evidence.FailuresInARow + 1) {
		round := &v1.VerifyRound{StartTime: &timestamppb.Timestamp{Seconds: number + 1}}
		for word := range strings.FieldsSeq(results) {
			name, step, fails := strings.Cut(word, ":")
			r := &v1.VerifyResult{Node: name, Service: "imap", Outcome: evidence.Passed}
			if strings.HasPrefix(name, "lb") {
				r.Node, r.Via = "", name
			}
			if fails {
				r.Outcome, r.Answer = evidence.Failed, "no"
				r.Step = v1.VerifyStep(v1.VerifyStep_value["VERIFY_STEP_"+strings.ToUpper(step)])
			}
			round.Results = append(round.Results, r)
		}
		log.Must(fsm.Command(&storev1.ReportVerifier{Name: "office", Interval: durationpb.New(time.Minute), Round: round, Mailboxes: mailboxes}))
	}
}

// awaitTest makes imap unproven on a node. failure may be nil.
func awaitTest(log *fixture.Log, id string, failure *v1.Reason) {
	log.Must(fsm.Command(&storev1.SetUnproven{
		Node: id, NodeIndex: log.Machine.State().Node(id).GetIndex(),
		Unproven: []*v1.Unproven{{Service: "imap", ChangeTime: timestamppb.Now(), AwaitsTest: true, Failure: failure}},
	}))
}

func failImap(log *fixture.Log, ids ...string) {
	for _, id := range ids {
		report(log, id, func(r *storev1.ReportNode) {
			r.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_FAILING, Detail: "no greeting"}}
		})
	}
}

func TestAFailedTestAtABalancerFollowsFromTheFailureOfTheNodes(t *testing.T) {
	const testFails, allSick = "VERIFY_FAILS EFFECT_MAY_FAIL", "DAEMON_FAILS EFFECT_UNSERVED"
	for name, c := range map[string]struct {
		results, sick, unproven string
		faults                  []string
		// atBalancers is the number of findings that name a balancer.
		atBalancers int
	}{
		"all nodes are sick":         {"n-1:read n-2:read lb-1:read lb-2:read", "n-1 n-2", "", []string{allSick}, 0},
		"no node is tested":          {"lb-1:greeting lb-2:greeting", "n-1 n-2", "", []string{allSick}, 0},
		"all nodes fail the test":    {"n-1:read n-2:read lb-1:read lb-2:read", "", "", []string{testFails}, 0},
		"they were sick until now":   {"n-1:read n-2:read lb-1:read lb-2:read", "", "n-1 n-2", []string{testFails}, 0},
		"one node fails the test":    {"n-1:read n-2 lb-1:read lb-2", "", "", []string{testFails}, 0},
		"only the balancer fails":    {"n-1 n-2 lb-1:connect lb-2", "", "", []string{testFails}, 1},
		"they fail at other steps":   {"n-1:read n-2 lb-1:connect lb-2", "", "", []string{testFails, testFails}, 1},
		"that node gets no clients":  {"n-1:read n-2 lb-1:read lb-2", "", "n-1", []string{testFails, "NODE_FAILS_TEST EFFECT_SERVED"}, 1},
		"a sick node gets no client": {"n-2 lb-1:connect", "n-1", "", []string{testFails, "DAEMON_FAILS EFFECT_BELOW_FLOOR"}, 1},
	} {
		log := serving(t)
		failImap(log, strings.Fields(c.sick)...)
		for id := range strings.FieldsSeq(c.unproven) {
			awaitTest(log, id, reasons.Quote("a test on "+id+" fails"))
		}
		tellOfRounds(log, c.results)
		s, atBalancers := of(log.Machine.State()), 0
		for _, f := range s.GetFindings() {
			if f.GetCause().GetArgs()["via"] != "" {
				atBalancers++
			}
		}
		got := faultCodes(s)
		slices.Sort(got)
		slices.Sort(c.faults)
		if !slices.Equal(got, c.faults) || atBalancers != c.atBalancers {
			t.Errorf("%s: the faults are %q, and %d of them name a balancer", name, got, atBalancers)
		}
	}
}

func TestATestAccountThatFailsAloneOnItsOwnerHarmsNoUser(t *testing.T) {
	account := usergroup.Set{}.With(7)
	// share gives n-2 some groups, and n-1 all others.
	share := func(log *fixture.Log, groups usergroup.Set) {
		version := log.Machine.State().UserTable("main").GetVersion()
		table := &v1.UserTable{Store: "main", Epoch: 1, Version: version + 1, Grouping: v1.Grouping_GROUPING_BY_NAME}
		for i, own := range [][]byte{usergroup.All().Without(groups).Bytes(), groups.Bytes()} {
			id := "n-" + reasons.Number(i+1)
			table.Hosts = append(table.Hosts, &v1.UserHost{Node: id, Instance: fixture.Instance(id), Ticket: id, Address: id, Routed: own, Owned: own, Open: own})
			report(log, id, func(r *storev1.ReportNode) {
				r.Daemons = []*v1.DaemonReport{{Name: "dovecot", Users: &v1.UserReport{
					Store: "main", Ticket: id, Epoch: 1, Version: version + 1, Grouping: table.GetGrouping(), Owned: own, Open: own, Guard: &v1.UserGuard{Proven: true},
				}}}
			})
		}
		log.Must(fsm.Command(&storev1.PutUserTable{Table: table, ExpectedVersion: version}))
	}
	for name, c := range map[string]struct {
		groups           usergroup.Set
		atBalancer       string
		drained, mayFail bool
	}{
		"it is on trial":                     {account, "read", false, false},
		"it was drained after the last test": {account, "read", true, false},
		"it has other users":                 {account.With(8), "read", false, true},
		"the test does not reach it":         {account, "greeting", false, true},
	} {
		log := fixture.New(t)
		log.PutMember("m1", "", fsm.Schema)
		claims := fixture.Claims("imap")
		claims.Services[0].Daemon, claims.Services[0].Storage = "dovecot", "main"
		for _, id := range []string{"n-1", "n-2"} {
			log.RegisterAs(id, fixture.Instance(id), proto.CloneOf(claims))
		}
		log.Apply("{name: mail, pools: [{name: mailbox, services: [imap], all: true}]}")
		for _, id := range []string{"n-1", "n-2"} {
			log.Move(id, v1.Action_ACTION_START, "mailbox", "test", "imap")
		}
		share(log, c.groups)
		log.Apply("{name: mail, pools: [{name: mailbox, services: [imap], all: true, users: by-name}]}")
		awaitTest(log, "n-2", reasons.Quote("a test fails"))
		tellOfRounds(log, "n-1:read n-2:read lb-1:"+c.atBalancer, &v1.VerifyMailbox{Store: "main", Groups: account.Bytes()})
		if c.drained {
			log.Must(fsm.Command(&storev1.DrainNode{Id: "n-2", Drained: true}))
			log.Move("n-2", v1.Action_ACTION_DRAIN, "mailbox", "test", "imap")
			share(log, usergroup.Set{})
		}
		faults := faultCodes(of(log.Machine.State()))
		mayFail := slices.ContainsFunc(faults, func(f string) bool { return strings.HasSuffix(f, reasons.EffectMayFail) })
		if mayFail != c.mayFail || !c.mayFail && len(faults) != 1 {
			t.Errorf("%s: the faults are %q", name, faults)
		}
	}
}
