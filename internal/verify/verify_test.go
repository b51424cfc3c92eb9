package verify

import (
	"fmt"
	"testing"

	"github.com/emersion/go-smtp"
	"github.com/pires/go-proxyproto"

	"roster/internal/verify/plan"
	v1 "roster/proto/roster/v1"
)

func TestEachEndpointGetsOneConnection(t *testing.T) {
	for _, nodes := range []int{1, 5, 20} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			s := newSite(t)
			for i := range nodes {
				s.add(fmt.Sprint("n", i), &node{})
			}
			round := s.expect()
			endpoints, connections := len(round.GetResults()), int(s.connections.Load())
			t.Logf("%d endpoints, %d connections", endpoints, connections)
			if endpoints != 7*nodes || connections != endpoints+1 || round.GetDeliveryDuration() == nil {
				t.Errorf("%v", round)
			}
			s.expectEmpty(s.store)
		})
	}
}

func TestAClusterMayLackServices(t *testing.T) {
	for _, c := range []struct{ services, want []string }{
		{[]string{plan.IMAP, plan.POP3}, nil},
		{[]string{plan.JMAP}, nil},
		{[]string{plan.WebDAV}, nil},
		{[]string{plan.MX, plan.JMAP}, nil},
		{[]string{plan.Submission, plan.POP3}, nil},
		{[]string{plan.POP3}, []string{"a pop3 READ EARLIER_STEP"}},
		{[]string{plan.MX}, []string{"a smtp-inbound ARRIVE EARLIER_STEP"}},
	} {
		t.Run(fmt.Sprint(c.services), func(t *testing.T) {
			s := newSite(t)
			s.add("a", &node{}, c.services...)
			s.expect(c.want...)
			s.expectEmpty(s.store)
		})
	}
}

func refusing(code int, enhanced smtp.EnhancedCode, text string) *node {
	return &node{recipientError: &smtp.SMTPError{Code: code, EnhancedCode: enhanced, Message: text}}
}

// The faulty node is the first one, so the round begins with its session.
func TestAFaultIsNamedOnlyAtItsNode(t *testing.T) {
	for name, c := range map[string]struct {
		node *node
		want []string
	}{
		"discards":   {&node{deliver: func([]byte) {}}, []string{"a smtp-inbound ARRIVE"}},
		"greylists":  {refusing(450, smtp.EnhancedCode{4, 2, 0}, "Greylisted"), []string{"a smtp-inbound SEND CALLER_REFUSED"}},
		"no lookups": {refusing(451, smtp.EnhancedCode{4, 3, 0}, "Temporary lookup failure"), []string{"a smtp-inbound SEND"}},
		"deaf":       {&node{deaf: true}, []string{"a imap IDLE"}},
		"read-only":  {&node{readOnly: true}, []string{"a imap DELETE"}},
		"silent":     {&node{silent: true}, []string{"a smtp-inbound GREETING", "a imap GREETING"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.config.Wait = shortWait
			s.add("a", c.node, plan.MX, plan.IMAP)
			s.add("b", &node{})
			s.expect(c.want...)
			s.expectEmpty(s.store)
		})
	}
}

func TestARememberedFailureOfALookupIsNoFault(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{remembersFailure: true}, plan.MX, plan.IMAP)
	s.expect()
}

func TestANodeThatHasLostTheStoreDoesNotFailTheOthers(t *testing.T) {
	for _, name := range []string{"a", "z"} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.config.Wait = shortWait
			lost := s.add(name, &node{store: newStore(t)}, plan.MX, plan.IMAP)
			s.add("b", &node{})
			s.expect(name+" smtp-inbound ARRIVE", name+" imap IDLE")
			s.expectEmpty(s.store)
			s.expectEmpty(lost.store)
		})
	}
}

func TestASpamFolderFailsNothing(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{deliver: func(text []byte) { s.store.put(spam, text) }})
	s.expect()
	s.expectEmpty(s.store)
}

func TestWhatWasNotReachedHasNotPassed(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{}, plan.IMAP)
	s.add("b", &node{}, plan.IMAP)
	for i, want := range []Summary{{State: Warning, Passed: 1, NotTried: 1}, {State: Unknown, NotTried: 2}} {
		s.backend(plan.IMAP).Servers[i].Endpoints[0].Port += 1 << 16 // no connection can be made
		if got := Summarize(s.round()); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestOnlyAServerThatExpectsAProxyHeaderGetsOne(t *testing.T) {
	s := newSite(t)
	s.add("expects", &node{proxy: proxyproto.REQUIRE})
	s.add("only-from-balancers", &node{proxy: proxyproto.SKIP})
	s.expect()
	before := s.connections.Load()
	if round := s.expect(); int(s.connections.Load()-before) != len(round.GetResults())+1 {
		t.Error("the second round has asked again")
	}
}

func TestANodeThatLeavesDuringTheRoundHasNotFailed(t *testing.T) {
	s := newSite(t)
	s.config.Wait = shortWait
	s.add("a", &node{deliver: func([]byte) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.backend(plan.MX).Servers[0].GetsClients = false
	}}, plan.MX, plan.IMAP)
	s.expect("a smtp-inbound ARRIVE NODE_LEFT")
}

func TestOnlyARestartOrAMoveExcusesAFailure(t *testing.T) {
	state := func(pid int64, owner, next string) cluster {
		return cluster{
			open:   map[door]bool{{"a", plan.IMAP}: true, {"b", plan.IMAP}: true},
			nodes:  map[string]*v1.Node{"a": {Reports: []*v1.ServiceReport{{Service: plan.IMAP, Pid: pid}}}},
			places: map[string][]*v1.UserPlace{address: {{Node: owner, NextNode: next}}},
		}
	}
	for name, c := range map[string]struct {
		node  string
		after cluster
		want  v1.VerifyOutcome
	}{
		"no change":                {"a", state(1, "a", ""), failed},
		"its restart":              {"a", state(2, "a", ""), notTried},
		"the restart of another":   {"b", state(2, "a", ""), failed},
		"a restart behind --via":   {"", state(2, "a", ""), notTried},
		"the group begins to move": {"b", state(1, "a", "b"), notTried},
		"the group has moved":      {"b", state(1, "b", ""), notTried},
	} {
		failure := &v1.VerifyResult{Node: c.node, Service: plan.IMAP, User: address, Outcome: failed, Step: stepRead}
		if got := excuse([]*v1.VerifyResult{failure}, nil, state(1, "a", ""), c.after)[0]; got.GetOutcome() != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestAPathThatFailsInEachRoundIsNotExcusedForEver(t *testing.T) {
	restarted := func(pid int64) cluster {
		return cluster{
			open:  map[door]bool{{"a", plan.IMAP}: true},
			nodes: map[string]*v1.Node{"a": {Reports: []*v1.ServiceReport{{Service: plan.IMAP, Pid: pid}}}},
		}
	}
	var faults faultCounts
	for i, round := range []struct{ got, want v1.VerifyOutcome }{
		{failed, notTried}, {failed, notTried}, {failed, failed}, {failed, failed}, {passed, passed}, {failed, notTried},
	} {
		results := []*v1.VerifyResult{{Node: "a", Service: plan.IMAP, Outcome: round.got, Step: stepRead}}
		faults = faults.after(results)
		if got := excuse(results, faults, restarted(1), restarted(2))[0].GetOutcome(); got != round.want {
			t.Errorf("round %d: %v", i+1, got)
		}
	}
}
