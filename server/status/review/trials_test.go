package review

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/evidence"
	"roster/internal/health"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

var testGroup = usergroup.Set{}.With(7).Bytes()

// playWithUsers is like play, for two Dovecots with `users`. "owner-a" moves the verifier's mailbox to a,
// and "slow" lets the next round begin before the last word. A round has a letter each for a and b.
func playWithUsers(history string) *watched {
	w := play("")
	owners := []string{"a", "b"}
	w.Nodes, w.owners = []*v1.Node{ready("a", "imap"), ready("b", "imap")}, func() []string { return owners }
	for _, n := range w.Nodes {
		n.Claims.Services[0].Daemon = "dovecot"
		n.Daemons = []*v1.DaemonReport{{Name: "dovecot", Users: &v1.UserReport{Store: "nfs"}}}
	}
	v, slow := w.Verifiers[0], time.Duration(0)
	for word := range strings.FieldsSeq(history) {
		w.now = w.now.Add(time.Minute / 4)
		switch verb, id, _ := strings.Cut(word, "-"); verb {
		case "start":
			w.maintenance = &v1.Maintenance{KnownEvidence: w.Known()}
		case "change":
			w.Node(id).Assignments[0].ChangeTime, w.changed = timestamppb.New(w.now), append(w.changed, id)
			w.Node(id).Unproven = []*v1.Unproven{{Service: "imap", ChangeTime: timestamppb.New(w.now), AwaitsTest: true}}
		case "awaits", "served": // what its agent has seen of clients
			s := &v1.Signal{Name: "works/clients", Value: health.True, Config: "readable log", ChangeTime: timestamppb.New(w.now)}
			if verb == "awaits" {
				s.Value = health.NotApplicable
			}
			w.Node(id).Reports[0].Signals = []*v1.Signal{s}
		case "silence":
			w.now = w.now.Add(time.Hour)
		case "door":
			owners = slices.DeleteFunc(owners, func(owner string) bool { return owner == id })
		case "owner":
			table := &v1.UserTable{Store: "nfs", Grouping: v1.Grouping_GROUPING_BY_NAME, Hosts: []*v1.UserHost{{Node: id, Owned: testGroup}}}
			v.Mailboxes = []*v1.VerifyMailbox{evidence.Locate(nil, testGroup, nil, table, timestamppb.New(w.now))}
		case "slow":
			slow = 35 * time.Second
		default:
			w.imapRound(word, w.now.Add(-slow))
			slow = 0
		}
		for _, n := range w.Nodes {
			n.Unproven = w.Proofs(w.now).Of(n)
		}
	}
	return w
}

// imapRound reads the letters as passed, failed after the login, not greeted, excused, and out of reach.
func (w *watched) imapRound(letters string, began time.Time) {
	var results []*v1.VerifyResult
	for i, letter := range letters {
		r := map[rune]*v1.VerifyResult{
			'p': {Outcome: evidence.Passed},
			'f': {Outcome: evidence.Failed, Step: v1.VerifyStep_VERIFY_STEP_READ},
			'g': {Outcome: evidence.Failed, Step: v1.VerifyStep_VERIFY_STEP_GREETING},
			'e': {Outcome: evidence.NotTried, Obstacle: v1.VerifyObstacle_VERIFY_OBSTACLE_NODE_LEFT},
			'u': {Outcome: evidence.NotTried, Obstacle: v1.VerifyObstacle_VERIFY_OBSTACLE_NO_ACCOUNT},
		}[letter]
		r.Service, r.Node, r.Answer = "imap", w.Nodes[i].GetId(), "an error at "+w.Nodes[i].GetId()
		results = append(results, r)
	}
	v := w.Verifiers[0]
	v.ReportTime, v.RoundTime = timestamppb.New(w.now), timestamppb.New(began)
	v.Paths = evidence.AddRound(v.GetPaths(), results, v.GetRoundTime(), func(string, string) bool { return true })
	evidence.NoteOwners(v, began, w.Node)
}

func TestAChangedNodeMustOpenTheMailboxItself(t *testing.T) {
	const (
		goesOn = ""
		waits  = reasons.VerifyAwaited
		holds  = reasons.EvidenceHolds
	)
	for _, c := range []struct{ name, history, want, onTrial string }{
		{"a pass through it", "owner-b pp start change-a pp", waits, "a"},
		{"its own pass", "owner-b pp start change-a owner-a pp", goesOn, ""},
		{"its own pass before the change", "owner-a pp start owner-b change-a pp", waits, "a"},
		{"a round that began before the move", "owner-b pp start change-a pp owner-a slow pp", waits, "a"},
		{"the mailbox has gone on", "owner-b pp start change-a owner-a pp owner-b pp", goesOn, ""},
		{"an excuse after its own pass", "owner-b pp start change-a owner-a pp ee", waits, ""},
		{"a failure, and then a pass through it", "owner-b pp start change-a owner-a ff ff owner-b pp", waits, "a"},
		{"two failures", "owner-b pp start change-a owner-a ff ff", holds, "a"},
		{"an owner that the work has not changed fails", "owner-b pp start change-a owner-a pp owner-b ff ff", goesOn, ""},
		{"two nodes share one account", "owner-b pp start change-a change-b owner-a pp", waits, "b"},
		{"a node that owns no users", "door-a owner-b pp start change-a pp", goesOn, ""},
		{"the repair of the owner", "owner-a pp ff start change-a ff ff", goesOn, "a"},
		{"another node during that repair", "owner-b pp ff start change-a owner-a ff ff", holds, "a"},
		{"a node without users during that repair", "door-a owner-b pp ff start change-a ff ff", goesOn, ""},
	} {
		w := playWithUsers(c.history)
		work, trials := w.Maintenance(w.maintenance, w.changed...), w.trials()
		got, onTrial := cmp.Or(work.NewFault(), work.Awaited(w.now)).GetCode(), strings.Join(slices.Sorted(maps.Keys(trials)), ",")
		if got != c.want || onTrial != c.onTrial {
			t.Errorf("%s: got %q with %q on trial, want %q with %q", c.name, got, onTrial, c.want, c.onTrial)
		}
	}
}

func TestTheNeedForProofStaysOnTheNode(t *testing.T) {
	const proven, awaitsTest, failedTest = "proven", "awaits a test", "has failed its test"
	for history, want := range map[string]string{
		"owner-b pp change-a pp pp":                       awaitsTest,
		"owner-b pp change-a owner-a pp":                  proven,
		"owner-b pp change-a owner-a ff":                  awaitsTest,
		"owner-b pp change-a owner-a ff ff":               failedTest,
		"owner-b pp change-a owner-a ff ff owner-b pp":    failedTest,
		"owner-b pp change-a owner-a ff ff pp":            proven,
		"owner-b pp change-a owner-a ff ff silence":       failedTest,
		"owner-b pp change-a owner-a ff ff owner-b ff ff": failedTest,
		// No verifier can prove it, and its agent does not see real clients.
		"owner-b pp change-a silence": proven,
		"owner-b pp change-a ff ff":   proven,
		"owner-b pp change-a up":      proven,
	} {
		u, got := health.UnprovenOf(playWithUsers(history).Node("a"), "imap"), proven
		if u.GetFailure() != nil {
			got = failedTest
		} else if u.GetAwaitsTest() {
			got = awaitsTest
		}
		if got != want || u != nil && !u.GetAwaitsTest() {
			t.Errorf("after %s, the node %s (%v), want %s", history, got, u, want)
		}
	}
}

func TestATestProvesANodeOnlyIfItsAgentHasSeenASession(t *testing.T) {
	for history, wantsFew := range map[string]bool{
		"owner-b pp change-a awaits-a owner-a pp":          true,
		"owner-b pp change-a awaits-a owner-a pp served-a": false,
	} {
		if u := health.UnprovenOf(playWithUsers(history).Node("a"), "imap"); (u != nil) != wantsFew || u.GetAwaitsTest() {
			t.Errorf("after %s, its entry is %v", history, u)
		}
	}
}

func TestARoundThatLeftOutAClosedNodeDoesNotEndItsWaitForATest(t *testing.T) {
	if n := playWithUsers("owner-b pp change-a up awaits-a").Node("a"); health.AwaitsTest(n, "imap") {
		t.Fatal("a node that the verifier cannot test awaits it")
	}
	w := playWithUsers("owner-b pp change-a awaits-a up")
	n := w.Node("a")
	n.Reports[0].Signals[0].ChangeTime = timestamppb.New(w.now) // the pause after its failure ends now
	if n.Unproven = w.Proofs(w.now).Of(n); !health.AwaitsTest(n, "imap") {
		t.Errorf("its entry is %v", n.GetUnproven())
	}
}

func TestWithoutAVerifierRealClientsProveANode(t *testing.T) {
	n, r := ready("a", "imap"), Reports{}
	for _, step := range []struct {
		clients  v1.SignalValue
		unproven bool
	}{
		{health.NotApplicable, false}, // it has not been changed
		{health.False, true},
		{health.False, true},
		{health.NotApplicable, true},
		{health.True, false},
	} {
		n.Reports[0].Signals = []*v1.Signal{{Name: "works/clients", Value: step.clients, Config: "readable log"}}
		n.Unproven = r.Proofs(time.Now()).Of(n)
		if u := health.UnprovenOf(n, "imap"); (u != nil) != step.unproven || u.GetAwaitsTest() {
			t.Fatalf("with %v, its entry is %v", step.clients, u)
		}
	}
}

func TestANodeWhoseClientsHaveFailedHoldsAMaintenanceUntilOneWorks(t *testing.T) {
	spare, next := ready("a", "imap"), ready("b", "imap")
	r := Reports{Nodes: []*v1.Node{spare, next}}
	spare.Unproven = []*v1.Unproven{{Service: "imap"}}
	earlier := &v1.Maintenance{KnownEvidence: r.Known()}
	for _, step := range []struct {
		clients v1.SignalValue
		holds   bool
	}{
		{health.NotApplicable, false},
		{health.False, true},
		{health.NotApplicable, true}, // its agent tries further clients
		{health.True, false},
	} {
		report := spare.Reports[0]
		report.Signals = []*v1.Signal{{Name: "works/clients", Value: step.clients, Config: "readable log", Passed: true}}
		report.CheckFailed = step.clients == health.False
		spare.Unproven = r.Proofs(time.Now()).Of(spare)
		holds, stopsItsBake := r.Maintenance(earlier).WithFailedNodes(next).NewFault() != nil, r.Maintenance(earlier, "a").Disproved() != nil
		if holds != step.holds || stopsItsBake != step.holds {
			t.Errorf("with %v, it holds the next node: %t, and stops its own bake: %t", step.clients, holds, stopsItsBake)
		}
		repair := &v1.Maintenance{KnownEvidence: r.Known()}
		if why := cmp.Or(r.Maintenance(repair).WithFailedNodes(next).NewFault(), r.Maintenance(earlier).WithFailedNodes(spare).NewFault()); why != nil {
			t.Errorf("with %v, it holds a repair: %v", step.clients, why)
		}
	}
}

func TestStatusNamesTheOwnerIfNoWayToItWorks(t *testing.T) {
	for history, want := range map[string]string{"owner-b ff ff": "b", "owner-b fp fp": "a", "owner-b gf gf": "a b", "ff ff": "a b"} {
		var named []string
		for _, r := range playWithUsers(history).Reasons() {
			named = append(named, r.GetArgs()["nodes"])
		}
		if got := strings.Join(named, " "); got != want {
			t.Errorf("%s: %q is named, want %q", history, got, want)
		}
	}
}

func TestAPublicAddressIsNotBlamedForAFailingOwner(t *testing.T) {
	for history, want := range map[string]bool{"owner-b ff ff": false, "owner-b fp fp": true, "owner-b pp ff": true, "ff ff": true} {
		w := playWithUsers(history)
		last := &v1.VerifyResult{Via: "lb", Service: "imap", Outcome: evidence.Failed, Step: v1.VerifyStep_VERIFY_STEP_READ}
		w.Verifiers[0].Paths = slices.Insert(w.Verifiers[0].Paths, 0, &v1.VerifyPath{Last: last, Failures: evidence.FailuresInARow})
		if blamed := slices.ContainsFunc(w.Reasons(), func(r *v1.Reason) bool { return r.GetArgs()["via"] == "lb" }); blamed != want {
			t.Errorf("%s: status says %v", history, w.Reasons())
		}
	}
}
