package status

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAPoolThatWaitsForAnActivationAsksForIt(t *testing.T) {
	l := fixture.New(t)
	l.PutMember("m1", "", fsm.Schema)
	claims := fixture.Claims("push")
	claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	l.RegisterAs("mail-1", fixture.Instance("mail-1"), claims)
	l.Apply("{name: x, pools: [{name: push, services: [push], count: 1}]}")
	first := of(l.Machine.State()).GetFindings()[0]
	if causeOf(first) != reasons.PoolShort || reasons.Key(first.GetFix()) != reasons.FixActivateNode+" node=mail-1" {
		t.Errorf("the finding is %v", first)
	}
}

func TestADaemonThatCannotStartDoesNotServeInADrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, "stalwart", fiveHosts)
		s.fail("mail-1", false, "it ends at its start")
		drain(s.Log, "mail-1", time.Hour)
		args := slice.Find(of(s.Machine.State()).GetSentences(), (*v1.Reason).GetCode, reasons.NodeDraining).GetArgs()
		if args["serving"] != "" || !strings.Contains(args["waiting"], "imap") {
			t.Errorf("the drain has %v", args)
		}
	})
}

func TestInRosterDevTheNextStepIsOneOfItsCommands(t *testing.T) {
	for want, happen := range map[string]func(*site){
		"roster dev revive mail-2 mail-3": func(s *site) { s.lose("mail-2", "mail-3") },
		"roster dev fix mail-2":           func(s *site) { s.fail("mail-2", true, lostStore) },
		"roster dev revive m3":            func(s *site) { s.in.Contacts["m3"] = Contact{Silent: true} },
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, "all", fiveHosts)
			happen(s)
			s.in.State, s.in.Now, s.in.Dev = s.Machine.State(), time.Now(), true
			if fix := new(Cache).Compute(s.in).GetFindings()[0].GetFix(); fix.GetArgs()["command"] != want {
				t.Errorf("want %s, got %v", want, fix)
			}
		})
	}
}
