package fsm

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func failedRound(verifier, node string, number int64) *storev1.ReportVerifier {
	result := &v1.VerifyResult{Node: node, Service: "imap", Outcome: v1.VerifyOutcome_VERIFY_OUTCOME_FAILED, Step: v1.VerifyStep_VERIFY_STEP_LOGIN}
	return &storev1.ReportVerifier{
		Name: verifier, Age: durationpb.New(time.Second), Interval: durationpb.New(time.Minute),
		Round: &v1.VerifyRound{StartTime: &timestamppb.Timestamp{Seconds: number}, Results: []*v1.VerifyResult{result}},
	}
}

func TestARoundCountsOnceAndOnlyFromItsVerifier(t *testing.T) {
	b := initialised(t)
	b.nodes(1)
	expect := func(failures uint32) {
		t.Helper()
		if p := b.m.State().Verifiers()[0].GetPaths()[0]; p.GetFailures() != failures {
			t.Fatalf("want %d failures: %v", failures, p)
		}
	}
	b.mustDo(failedRound("office", "node-1", 1))
	b.mustDo(failedRound("office", "node-1", 1))
	expect(1)
	if v := b.m.State().Verifiers()[0]; b.now.Sub(v.GetReportTime().AsTime()) > time.Second {
		t.Errorf("a repeated report does not show that the verifier runs: %v", v)
	}

	other := b.envelope(failedRound("office", "node-1", 2))
	other.Caller = "roster://example/viewer/other"
	if code := b.send(other).GetRefusal().GetReason().GetCode(); code != reasons.VerifierExists {
		t.Errorf("another user gets %q", code)
	}
	stopped := failedRound("office", "node-1", 3)
	stopped.Round.Failure = "wrong password"
	b.mustDo(stopped)
	expect(1)

	b.mustDo(failedRound("office", "node-1", 4))
	expect(2)
	b.mustDo(&storev1.ForgetVerifier{Name: "office"})
	b.refuse(reasons.NoVerifier, &storev1.ForgetVerifier{Name: "office"})
}

func TestABadRoundIsRefused(t *testing.T) {
	b := initialised(t)
	for name, spoil := range map[string]func(*storev1.ReportVerifier){
		"no round":     func(c *storev1.ReportVerifier) { c.Round = nil },
		"no interval":  func(c *storev1.ReportVerifier) { c.Interval = nil },
		"future":       func(c *storev1.ReportVerifier) { c.Age = durationpb.New(-time.Hour) },
		"no outcome":   func(c *storev1.ReportVerifier) { c.Round.Results[0].Outcome = 0 },
		"node and via": func(c *storev1.ReportVerifier) { c.Round.Results[0].Via = "mail.example.org" },
		"escape":       func(c *storev1.ReportVerifier) { c.Round.Results[0].Answer = "\x1b[2J" },
		"too many":     func(c *storev1.ReportVerifier) { c.Round.Results = slices.Repeat(c.Round.Results, maxVerifyResults+1) },
	} {
		c := failedRound("office", "node-1", 1)
		spoil(c)
		if b.do(c).GetRefusal() == nil || len(b.m.State().Verifiers()) > 0 {
			t.Fatalf("%s is accepted", name)
		}
	}
}

func TestAVerifierKnowsSinceWhenANodeHasItsMailbox(t *testing.T) {
	b := initialised(t)
	version := uint64(0)
	give := func(owner string, groups byte) *v1.VerifyMailbox {
		b.now = b.now.Add(time.Minute)
		b.mustDo(&storev1.PutUserTable{ExpectedVersion: version, Table: &v1.UserTable{
			Store: "nfs", Epoch: b.m.State().Cluster().GetEpoch(), Version: version + 1, Grouping: v1.Grouping_GROUPING_BY_NAME,
			Hosts: []*v1.UserHost{{Node: owner, Owned: []byte{groups}}},
		}})
		version++
		report := failedRound("office", owner, int64(version))
		report.Mailboxes = []*v1.VerifyMailbox{{Store: "nfs", Groups: []byte{3}, OwnerNode: "forged"}, {Store: "other", Groups: []byte{1}}}
		b.now = b.now.Add(time.Minute)
		b.mustDo(report)
		mailboxes := b.m.State().Verifiers()[0].GetMailboxes()
		if len(mailboxes) != 1 {
			t.Fatalf("the mailboxes are %v", mailboxes)
		}
		return mailboxes[0]
	}
	first := give("node-1", 3)
	if again := give("node-1", 7); again.GetOwnerNode() != "node-1" || !again.GetChangeTime().AsTime().Equal(first.GetChangeTime().AsTime()) {
		t.Errorf("another group has changed %v to %v", first, again)
	}
	if moved := give("node-2", 3); moved.GetOwnerNode() != "node-2" || b.now.Sub(moved.GetChangeTime().AsTime()) < time.Minute {
		t.Errorf("a minute after its move, it is %v", moved)
	}
	if split := give("node-2", 1); split.GetOwnerNode() != "" {
		t.Errorf("with half of its groups, it is %v", split)
	}
}
