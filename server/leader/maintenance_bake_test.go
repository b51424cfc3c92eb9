package leader

import (
	"slices"
	"testing"
	"time"

	"roster/fsm"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// withoutSlotsBack is the last schema in which a node does not get its slot back for its bake.
const withoutSlotsBack = 4

// A spare keeps the slot of n1, so its bake tests nothing. Its service first starts when n2 drains.
func TestWorkThatBreaksANodeAfterItsBakeReachesNoOtherNode(t *testing.T) {
	for name, answer := range map[string]func(*site){
		"repaired": func(s *site) {
			clear(s.hosts["n1"].broken)
			s.Must(fsm.Command(&storev1.RetryNode{Id: "n1"}))
		},
		"cordoned": func(s *site) { s.Must(fsm.Command(&storev1.CordonNode{Id: "n1", Cordoned: true})) },
	} {
		t.Run(name, func(t *testing.T) {
			inSiteWithSchema(t, withoutSlotsBack, 5, 0, withASpare, func(s *site) {
				s.leader = ""
				s.work = func(id string) v1.MaintenanceOutcome {
					s.hosts[id].broken["imap"] = true
					return succeeded
				}
				s.start(settingsOf(maintenance.Command, 1))
				s.pass(15 * time.Minute) // longer than a backoff
				s.hasWorked("n1")
				if why := s.entry("n2").GetWaiting(); why.GetCode() != reasons.DoneNodeNotReady || why.GetArgs()["node"] != "n1" ||
					why.GetArgs()["backoff"] == "" || s.drained("n2") {
					t.Fatalf("n2 is drained: %v, and waits for %v\n%s", s.drained("n2"), why, s.story())
				}
				s.work = func(string) v1.MaintenanceOutcome { return succeeded }
				answer(s)
				s.awaitState(finished)
			})
		})
	}
}

func TestANodeIsUnprovenFromTheStartOfItsWork(t *testing.T) {
	inSite(t, 5, 0, withASpare, func(s *site) {
		s.leader = ""
		s.work = func(id string) v1.MaintenanceOutcome {
			if health.UnprovenOf(s.Machine.State().Node(id), "imap") == nil {
				t.Errorf("%s counts as proven during its work", id)
			}
			return succeeded
		}
		s.start(settingsOf(maintenance.Command, 1))
		s.awaitState(finished)
	})
}

// refusingLogins starts a maintenance whose work leaves each node with unknown health.
func (s *site) refusingLogins() {
	s.leader = ""
	s.work = func(id string) v1.MaintenanceOutcome {
		s.hosts[id].unknownHealth = true
		return succeeded
	}
	s.start(settingsOf(maintenance.Command, 1))
}

const (
	withASpare    = "name: t\npools: [{name: mail, services: [imap], count: 4}]\nservices: [{name: imap, floor: 1}]\n"
	withoutASpare = "name: t\npools: [{name: mail, services: [imap], all: true}]\nservices: [{name: imap, floor: 1}]\n"
)

func TestNewUnknownHealthFailsTheBake(t *testing.T) {
	for _, schema := range []uint32{3, fsm.Schema} {
		inSiteWithSchema(t, schema, 5, 0, withoutASpare, func(s *site) {
			s.refusingLogins()
			s.stopsAt("n1", reasons.BakeFailed)
			s.hasWorked("n1")
		})
	}
}

func TestNewUnknownHealthOfASpareHoldsTheOthers(t *testing.T) {
	inSiteWithSchema(t, withoutSlotsBack, 5, 0, withASpare, func(s *site) {
		s.refusingLogins()
		s.pass(15 * time.Minute)
		s.hasWorked("n1")
		if why := s.entry("n2").GetWaiting(); why.GetCode() != reasons.DoneNodeNotReady || why.GetArgs()["failed"] == "" {
			t.Fatalf("n2 waits for %v\n%s", why, s.story())
		}
		s.hosts["n1"].unknownHealth, s.work = false, func(string) v1.MaintenanceOutcome { return succeeded }
		s.awaitState(finished)
	})
}

// The operator has aborted the maintenance that broke n1, and runs it again.
func TestUnknownHealthAtTheStartExcusesOnlyItsNode(t *testing.T) {
	inSite(t, 5, 0, withoutASpare, func(s *site) {
		s.hosts["n1"].unknownHealth = true
		s.pass(time.Minute)
		s.refusingLogins()
		s.pass(15 * time.Minute)
		s.hasWorked("n1", "n2")
	})
}

func TestACheckThatPassesNowhereHoldsNothing(t *testing.T) {
	inSite(t, 5, 0, withASpare, func(s *site) {
		for _, h := range s.hosts {
			h.unknownHealth = true
		}
		s.pass(time.Minute)
		s.refusingLogins()
		s.awaitState(finished)
	})
}

func TestAnAcceptedOutageEndsWhileAFinishedNodeHasUnknownHealth(t *testing.T) {
	inSite(t, 2, 0, allNodes, func(s *site) {
		s.startWithOutages()
		s.await("the second drain", func() bool { return s.entry("n2").GetPhase() == maintenance.Draining })
		s.hosts["n1"].unknownHealth = true
		s.pass(time.Minute)
		if s.hasWorked("n1"); s.answering()["imap"] != 2 {
			t.Fatal(s.story())
		}
	})
}

var (
	refusedCertificate = &v1.ServiceReport{Certificate: v1.Validity_VALIDITY_NOT_YET_VALID}
	failedIdleCheck    = &v1.ServiceReport{Signals: []*v1.Signal{{Name: health.IdleCheck, Value: health.False, Passed: true}}}
)

// stopsFor waits until the bake of a node fails, and checks which signal is the cause.
func (s *site) stopsFor(id, signal string) {
	s.t.Helper()
	s.stopsAt(id, reasons.BakeFailed)
	if why := s.entry(id).GetFailure().GetDetails()[0]; why.GetCode() != reasons.ServiceHasGrade || why.GetArgs()["signal"] != signal {
		s.t.Fatalf("%s has failed for %v", id, why)
	}
}

// A spare keeps the slot of n1, so no pool lacks it.
func TestWorkThatLowersTheGradeOfAnIdleNodeFailsItsBake(t *testing.T) {
	const senders = "name: t\npools: [{name: mail, services: [imap, smtp-outbound], count: 4}]\nservices: [{name: smtp-outbound, domains: [example.org]}]\n"
	refused := &v1.Sender{Domains: []string{"example.org"}, Faults: []*v1.SenderFault{{Check: v1.SenderCheck_SENDER_CHECK_PTR}}}
	for signal, harm := range map[string]func(*host){
		health.Certificate: func(h *host) { h.extra = refusedCertificate },
		health.IdleCheck:   func(h *host) { h.extra = failedIdleCheck },
		health.Sender: func(h *host) {
			h.extra, h.daemons = &v1.ServiceReport{}, []*v1.DaemonReport{{Name: "d", Sender: refused}}
		},
	} {
		t.Run(signal, func(t *testing.T) {
			inSiteServing(t, withoutSlotsBack, 5, 0, senders, []string{"imap", "smtp-outbound"}, func(s *site) {
				s.work = func(id string) v1.MaintenanceOutcome {
					harm(s.hosts[id])
					return succeeded
				}
				s.start(settingsOf(maintenance.Command, 1))
				s.stopsFor("n1", signal)
				s.hasWorked("n1")
			})
		})
	}
}

func TestACertificateThatWasRefusedBeforeHoldsNoMaintenance(t *testing.T) {
	for _, schema := range []uint32{3, fsm.Schema} {
		inSiteWithSchema(t, schema, 5, 0, withASpare, func(s *site) {
			s.leader, s.hosts["n5"].extra = "", refusedCertificate
			s.pass(time.Second)
			s.start(settingsOf(maintenance.Reboot, 1))
			s.awaitState(finished)
		})
	}
}

func TestASpareThatStaysSickIsDoneOnlyIfItIsCordoned(t *testing.T) {
	inSite(t, 5, 0, "name: t\npools: [{name: mail, services: [imap], count: 3}]\n", func(s *site) {
		s.leader, s.hosts["n5"].extra = "", failedIdleCheck
		s.pass(time.Second)
		notices := reasons.Keys(s.plan(settingsOf(maintenance.Reboot, 1)).GetNotices())
		s.start(settingsOf(maintenance.Reboot, 1))
		s.stopsFor("n5", health.IdleCheck)
		why := s.entry("n5").GetFailure().GetDetails()[0]
		if !slices.Equal(notices, []string{reasons.Key(why), reasons.NoTestAccount}) || why.GetDetails()[0].GetCode() != reasons.SpareMustPass {
			t.Errorf("the plan says %q, and the bake %v", notices, why)
		}
		s.Must(fsm.Command(&storev1.CordonNode{Id: "n5", Cordoned: true}))
		s.resume()
		s.awaitState(finished)
	})
}

// failedBeforeItsStop is a spare whose check needs a running daemon, so it cannot show a repair.
var failedBeforeItsStop = &v1.ServiceReport{Signals: []*v1.Signal{{Name: health.Works, Value: health.NoResult, Passed: true}}}

const withManySpares = "name: t\npools: [{name: mail, services: [imap], count: 1}]\n"

func TestAnEarlierFailureOfAStoppedDaemonHoldsNoMaintenance(t *testing.T) {
	inSite(t, 4, 0, withManySpares, func(s *site) {
		s.leader, s.hosts["n4"].extra = "", failedBeforeItsStop
		s.pass(time.Second)
		s.start(settingsOf(maintenance.Reboot, 1))
		s.awaitState(finished)
	})
}

func TestANewFailureOfAStoppedDaemonFailsTheBakeUntilACordon(t *testing.T) {
	inSite(t, 4, 0, withManySpares, func(s *site) {
		s.start(settingsOf(maintenance.Reboot, 1))
		s.leader, s.hosts["n4"].extra = "", failedBeforeItsStop
		s.stopsAt("n4", reasons.BakeFailed)
		if why := s.entry("n4").GetFailure().GetDetails()[0]; why.GetCode() != reasons.CheckNotRepeated {
			t.Fatalf("n4 has failed for %v", why)
		}
		s.Must(fsm.Command(&storev1.CordonNode{Id: "n4", Cordoned: true}))
		s.resume()
		s.awaitState(finished)
	})
}

// n1 serves imap, and could serve smtp-inbound. The checks of both need the store.
func TestAFinishedNodeIsNamedWithAServiceThatItServes(t *testing.T) {
	const paired = "name: t\npools: [{name: mail, services: [imap], count: 3}, {name: mx, services: [smtp-inbound], count: 2}]\n"
	lostStore := &v1.ServiceReport{CheckFailed: true, Signals: []*v1.Signal{{Name: health.Works, Value: health.False, Passed: true}}}
	for want, served := range map[string]*v1.ServiceReport{
		"DONE_NODE_NOT_READY failed=true node=n1 service=imap":                     lostStore,
		"DONE_NODE_NOT_READY failed=true node=n1 service=smtp-inbound unused=true": nil,
	} {
		inSiteServing(t, fsm.Schema, 5, 0, paired, []string{"imap", "smtp-inbound"}, func(s *site) {
			s.leader, s.work = "", func(string) v1.MaintenanceOutcome { return succeeded }
			s.start(settingsOf(maintenance.Command, 1))
			s.await("n1 is done", func() bool { return s.entry("n1").GetPhase() == maintenance.Done })
			s.hosts["n1"].extra = served
			s.hosts["n1"].idle = []*v1.ServiceReport{{Service: "smtp-inbound", State: v1.ServiceState_SERVICE_STATE_STOPPED, Signals: failedIdleCheck.GetSignals()}}
			s.await("the next node waits", func() bool { return s.entry("n2").GetWaiting().GetArgs()["failed"] != "" })
			why := s.entry("n2").GetWaiting()
			got := reasons.Key(&v1.Reason{Code: why.GetCode(), Args: why.GetArgs()})
			if got != want || why.GetDetails()[0].GetArgs()["service"] != why.GetArgs()["service"] {
				t.Errorf("n2 waits for %s, want %s", reasons.Key(why), want)
			}
		})
	}
}
