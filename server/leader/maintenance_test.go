package leader

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestAMaintenanceRebootsEachHostOnceAndTheLeadersLast(t *testing.T) {
	inSite(t, 5, 3, fiveOfWhichFour, func(s *site) {
		s.each = func() {
			if away := s.Unavailable(t.Context(), s.voters); len(away) > 1 {
				t.Fatalf("%v are away together", away)
			}
		}
		s.start(settingsOf(maintenance.Reboot, 3))
		if loop := (&Loop{cfg: Config{Now: time.Now}}); !loop.scalingInput(s.Machine.State(), time.Now(), nil).Reserve {
			t.Error("pools may shrink")
		}
		for s.m().GetState() != finished {
			s.newLeader()
			s.pass(7 * time.Second)
			if s.m().GetState() == maintenance.Stopped || time.Since(s.m().GetCreateTime().AsTime()) > time.Hour {
				t.Fatal(s.m())
			}
		}
		s.hasWorked("n2", "n3", "n4", "n5", "n1")
		if n := s.Machine.State().Node("n2"); s.answering()["imap"] != 5 || n.GetFlaps() > 0 || n.GetReturnTime() != nil {
			t.Errorf("%v\n%s", n, s.story())
		}
	})
}

func TestWithoutACommandEachAgentStopsItsDaemonsAndTheQuorumIsNoObstacle(t *testing.T) {
	inSite(t, 5, 3, fiveOfWhichFour, func(s *site) {
		s.stopMember("n3", time.Hour)
		stopped := map[string]bool{}
		s.each = func() {
			for id, h := range s.hosts {
				stopped[id] = stopped[id] || h.stopsDaemons
			}
		}
		s.start(settingsOf(maintenance.Restart, 1))
		s.awaitState(finished)
		for id, h := range s.hosts {
			if !stopped[id] || h.stopsDaemons {
				t.Errorf("%s stopped its daemons: %v; still: %v", id, stopped[id], h.stopsDaemons)
			}
		}
	})
}

func TestASpareNodeMakesRoomForAMaintenanceAtTheFloor(t *testing.T) {
	inSite(t, 3, 0, "name: t\npools: [{name: mail, services: [imap], count: 2}]\nservices: [{name: imap, floor: 2}]\n", func(s *site) {
		s.leader = ""
		s.start(settingsOf(maintenance.Reboot, 2))
		s.awaitState(finished)
		s.pass(2 * time.Minute) // the spare stays for return_after
		if slices.Sort(s.worked); s.answering()["imap"] != 2 {
			t.Error(s.story())
		}
		s.hasWorked("n1", "n2", "n3")
	})
}

func TestNodesThatCannotBeTakenAreNamedBeforeAnythingBegins(t *testing.T) {
	register := func(s *site, change func(*storev1.RegisterNode)) {
		c := &storev1.RegisterNode{Id: "n4", Instance: fixture.Instance("n4"), Claims: fixture.Claims("imap"), Capability: 3, BootId: "b", ReportedGeneration: s.hosts["n4"].generation}
		change(c)
		s.Must(fsm.Command(c))
	}
	noBootID := func(s *site) { register(s, func(c *storev1.RegisterNode) { c.BootId = "" }) }
	claim := func(change func(*v1.ServiceClaim)) func(*site) {
		return func(s *site) { register(s, func(c *storev1.RegisterNode) { change(c.GetClaims().GetServices()[0]) }) }
	}
	loose := strings.Replace(fiveOfWhichFour, "floor: 4", "floor: 2", 1)
	for name, c := range map[string]struct {
		work        v1.MaintenanceWork
		do          func(*site)
		code, nodes string
	}{
		"a member is down":           {maintenance.Command, func(s *site) { s.stopMember("n3", time.Hour) }, reasons.HostNeededForQuorum, "n2 n1"},
		"a member's host is drained": {maintenance.Reboot, func(s *site) { s.try(&storev1.DrainNode{Id: "n3", Drained: true}) }, reasons.HostNeededForQuorum, "n2 n1"},
		"a floor":                    {maintenance.Restart, func(s *site) { s.Apply(strings.Replace(loose, "floor: 2", "floor: 5", 1)) }, reasons.StopBreaksFloor, "n1 n2 n3 n4 n5"},
		"a node is down":             {maintenance.Command, func(s *site) { s.SetState("n4", v1.NodeState_NODE_STATE_DOWN) }, reasons.NodeDown, "n4"},
		"a cordon":                   {maintenance.Command, func(s *site) { s.try(&storev1.CordonNode{Id: "n4", Cordoned: true}) }, reasons.CordonLosesServices, "n4"},
		"no boot id, and a reboot":   {maintenance.Reboot, noBootID, reasons.NoBootID, "n4"},
		"no boot id, and a command":  {maintenance.Command, noBootID, "", ""},
		"an external daemon":         {maintenance.Restart, claim(func(c *v1.ServiceClaim) { c.Driver = "external" }), reasons.DaemonIsExternal, "n4"},
		"never_stop":                 {maintenance.Command, claim(func(c *v1.ServiceClaim) { c.NeverStop = true }), reasons.ServiceNeverStopped, "n4"},
		"local mailboxes":            {maintenance.Command, claim(func(c *v1.ServiceClaim) { c.Storage = "local" }), reasons.DataOnNodes, "n4"},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, 5, 3, loose, func(s *site) {
				c.do(s)
				var named []string
				for _, r := range s.plan(settingsOf(c.work, 1)).GetObstacles() {
					if named = append(named, r.GetArgs()["node"]); r.GetDetails()[0].GetCode() != c.code {
						t.Error(reasons.Key(r))
					}
				}
				if strings.Join(named, " ") != c.nodes {
					t.Errorf("it names %v", named)
				}
			})
		})
	}
}

func TestAFailureStopsTheMaintenanceAndResumeRepeatsNoFinishedNode(t *testing.T) {
	for name, c := range map[string]struct {
		fail   func(*site) v1.MaintenanceOutcome
		code   string
		repair func(*site)
		again  bool
	}{
		"the command fails":  {func(*site) v1.MaintenanceOutcome { return workFailed }, reasons.WorkFailed, func(*site) {}, true},
		"ssh cannot connect": {func(*site) v1.MaintenanceOutcome { return disconnected }, reasons.NodeNotBack, func(*site) {}, true},
		"the host stays away": {
			func(s *site) v1.MaintenanceOutcome { defer clear(s.boots); return s.reboot("n4") }, reasons.NodeNotBack, func(s *site) { s.boot("n4") }, false,
		},
		"the service does not start": {
			func(s *site) v1.MaintenanceOutcome { s.hosts["n4"].broken["imap"] = true; return s.reboot("n4") }, reasons.BakeFailed,
			func(s *site) { clear(s.hosts["n4"].broken) }, true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, 5, 3, fiveOfWhichFour, func(s *site) {
				s.work = func(id string) v1.MaintenanceOutcome {
					if id == "n4" {
						return c.fail(s)
					}
					return s.reboot(id)
				}
				s.start(settingsOf(maintenance.Reboot, 1))
				s.stopsAt("n4", c.code)
				s.pass(30 * time.Second)
				s.hasWorked("n2", "n3", "n4")
				c.repair(s)
				s.work, s.worked = s.reboot, nil
				s.resume()
				s.awaitState(finished)
				if c.again {
					s.hasWorked("n4", "n5", "n1")
				} else {
					s.hasWorked("n5", "n1")
				}
			})
		})
	}
}

func TestAHostWhoseMemberStaysAwayIsNotBack(t *testing.T) {
	inSite(t, 5, 3, fiveOfWhichFour, func(s *site) {
		s.work = func(id string) v1.MaintenanceOutcome { s.stopMember(id, time.Hour); return succeeded }
		s.start(settingsOf(maintenance.Command, 1))
		s.stopsAt("n2", reasons.NodeNotBack)
		s.hasWorked("n2")
	})
}

// Such a node gets no services, so none of them fails.
func TestWorkThatMakesANodeUnfitStopsTheMaintenance(t *testing.T) {
	const senders = "name: t\npools: [{name: mail, services: [imap, smtp-outbound], count: 5}]\nservices: [{name: smtp-outbound, domains: [example.org]}]\n"
	for _, d := range []*v1.DaemonReport{
		{Name: "d", Users: &v1.UserReport{Store: "nfs", Ticket: "t", Grouping: v1.Grouping_GROUPING_BY_NAME, Guard: &v1.UserGuard{Fault: "a line is missing"}}},
		{Name: "d", Sender: &v1.Sender{Domains: []string{"example.org"}, Faults: []*v1.SenderFault{{Check: v1.SenderCheck_SENDER_CHECK_PTR}}}},
	} {
		for _, schema := range []uint32{3, fsm.Schema} { // the third knows no grades
			inSiteServing(t, schema, 5, 0, senders, []string{"imap", "smtp-outbound"}, func(s *site) {
				s.work = func(id string) v1.MaintenanceOutcome {
					h := s.hosts[id]
					h.daemons = []*v1.DaemonReport{d}
					s.Must(fsm.Command(&storev1.ReportNode{Id: id, Instance: fixture.Instance(id), ReportedGeneration: h.generation, Reports: h.reports(), Daemons: h.daemons}))
					return succeeded
				}
				s.start(settingsOf(maintenance.Command, 1))
				s.stopsAt("n1", reasons.BakeFailed)
				s.hasWorked("n1")
			})
		}
	}
}

func TestAHostThatDiesAsItsCommandEndsIsNotBack(t *testing.T) {
	for _, after := range []time.Duration{0, outlivesBy - time.Second} {
		inSite(t, 5, 0, fiveOfWhichFour, func(s *site) {
			s.leader, s.work = "", func(string) v1.MaintenanceOutcome { return succeeded }
			s.start(settingsOf(maintenance.Command, 1))
			s.await("the command ends", func() bool { return len(s.worked) > 0 })
			s.pass(after)
			s.kill("n1")
			s.stopsAt("n1", reasons.NodeNotBack)
			s.boot("n1")
			s.resume()
			s.awaitState(finished)
			s.hasWorked("n1", "n2", "n3", "n4", "n5")
		})
	}
}

func TestOnlyASuccessThatSaysSoNeedsNoReboot(t *testing.T) {
	inSite(t, 5, 3, fiveOfWhichFour, func(s *site) {
		outcomes := map[string]v1.MaintenanceOutcome{"n2": succeeded, "n3": disconnected, "n4": succeeded}
		s.noReboot = []string{"n2", "n3"}
		s.work = func(id string) v1.MaintenanceOutcome {
			outcome, stays := outcomes[id]
			if delete(outcomes, id); stays {
				return outcome
			}
			return s.reboot(id)
		}
		// The member of n2 is late. That is not a reason to run its command again.
		s.start(settingsOf(maintenance.Reboot, 1))
		s.await("the command of n2 ends", func() bool { return len(s.worked) > 0 })
		s.stopMember("n2", time.Hour)
		for _, id := range []string{"n2", "n3", "n4"} {
			s.stopsAt(id, reasons.NodeNotBack)
			s.stopMember("n2", 0)
			s.resume()
		}
		s.awaitState(finished)
		s.hasWorked("n2", "n3", "n3", "n4", "n4", "n5", "n1")
	})
}

func TestAQueueThatOutlastsTheDeadlineStopsTheMaintenance(t *testing.T) {
	inSite(t, 5, 3, fiveOfWhichFour, func(s *site) {
		s.hosts["n2"].queued, s.hosts["n2"].daemons = 3, []*v1.DaemonReport{{Name: "postfix", MovesQueue: true}}
		settings := settingsOf(maintenance.Reboot, 1)
		settings.DrainTimeout = durationpb.New(5 * time.Second)
		s.start(settings)
		s.stopsAt("n2", reasons.DrainTookTooLong)
		if failure := s.entry("n2").GetFailure(); !slices.ContainsFunc(failure.GetDetails(), func(r *v1.Reason) bool { return r.GetCode() == reasons.QueueMayMove }) {
			s.t.Errorf("the failure does not name the move: %v", failure)
		}
		s.hasWorked()
		s.hosts["n2"].queued = 0
		s.resume()
		s.awaitState(finished)
	})
}

func TestNothingBeginsWithoutACallerAndAGrantNeverExpires(t *testing.T) {
	inSite(t, 5, 3, fiveOfWhichFour, func(s *site) {
		s.start(settingsOf(maintenance.Reboot, 1))
		s.await("n2 bakes", func() bool {
			return s.entry("n2").GetReadyTime() != nil && s.entry("n2").GetPhase() == maintenance.Baking
		})
		old := s.run
		s.run = 0
		if _, refusal := s.try(&storev1.ResumeMaintenance{}); refusal != reasons.MaintenanceConnected {
			t.Errorf("a resume beside the caller: %q", refusal)
		}
		if s.pass(time.Minute); s.entry("n2").GetPhase() != maintenance.Done || s.drained("n3") {
			t.Fatal(s.m())
		}

		s.work = func(string) v1.MaintenanceOutcome { s.run = 0; return succeeded }
		s.resume()
		s.await("the caller dies at n3", func() bool { return s.run == 0 })
		if s.pass(10 * time.Minute); s.entry("n3").GetPhase() != maintenance.Working || s.m().GetState() != maintenance.Running {
			t.Fatal(s.m())
		}
		for refusal, command := range map[string]*storev1.Command{
			reasons.MaintenanceResumed: fsm.Command(&storev1.ReportMaintenance{Run: old, Node: "n3", Outcome: succeeded}),
			reasons.MaintenanceActive:  fsm.Command(&storev1.StartMaintenance{Nodes: []string{"n5"}, Settings: settingsOf(maintenance.Restart, 1)}),
			reasons.MaintenanceHasNode: fsm.Command(&storev1.DrainNode{Id: "n3"}),
			reasons.DrainBesideGrant:   fsm.Command(&storev1.DrainNode{Id: "n2", Drained: true}),
		} {
			if result, _ := s.Propose(t.Context(), fixture.User, "", command); result.GetRefusal().GetReason().GetCode() != refusal {
				t.Errorf("%v: %v", command, result)
			}
		}
		s.work = s.reboot
		s.resume()
		s.awaitState(finished)
		s.hasWorked("n2", "n3", "n3", "n4", "n5", "n1")
	})
}

func TestAFreezeHoldsAMaintenanceAndItsTimeLimit(t *testing.T) {
	inSite(t, 5, 3, fiveOfWhichFour, func(s *site) {
		settings := settingsOf(maintenance.Reboot, 1)
		settings.DrainTimeout = durationpb.New(5 * time.Second)
		s.start(settings)
		s.await("n2 drains", func() bool { return s.drained("n2") })
		s.Must(fsm.Command(&storev1.CreateFreeze{Freeze: &v1.Freeze{Id: "f", Scope: "all", Reason: reasons.Quote("r")}, Duration: durationpb.New(time.Minute)}))
		if s.pass(55 * time.Second); s.entry("n2").GetWaiting().GetCode() != reasons.Frozen {
			t.Fatal(s.m())
		}
		s.hasWorked()
		s.awaitState(finished)
	})
}

// Apply refuses to take a node while a floor is broken, even if a repair is under way.
func TestAMaintenanceSaysThatItWaitsForABrokenFloor(t *testing.T) {
	inSite(t, 5, 0, "name: t\npools: [{name: mail, services: [imap], count: 2}]\nservices: [{name: imap, floor: 2}]\n", func(s *site) {
		s.leader = ""
		for _, id := range []string{"n3", "n4", "n5"} {
			s.hosts[id].broken["imap"] = true
		}
		s.kill("n1")
		s.await("n1 is down", func() bool { return s.state("n1") == v1.NodeState_NODE_STATE_DOWN })
		s.run = s.Must(fsm.Command(&storev1.StartMaintenance{Nodes: []string{"n5"}, Settings: settingsOf(maintenance.Reboot, 1)})).GetIndex()
		s.pass(time.Second)
		if why := s.entry("n5").GetWaiting().GetDetails(); len(why) == 0 || why[0].GetCode() != reasons.StopUnderFloor {
			t.Fatal(s.m(), s.story())
		}
		for _, h := range s.hosts {
			clear(h.broken)
		}
		s.boot("n1")
		s.awaitState(finished)
	})
}

func TestHostsThatRebootTogetherBeginNoSafeMode(t *testing.T) {
	inSite(t, 5, 0, strings.Replace(fiveOfWhichFour, "floor: 4", "floor: 1", 1), func(s *site) {
		s.leader = ""
		most := 0
		s.each = func() { most = max(most, len(s.boots)) }
		s.start(settingsOf(maintenance.Reboot, 4))
		if s.awaitState(finished); most != 4 || len(s.Events(fsm.EventSafeModeEntered)) > 0 {
			t.Errorf("%d hosts were down at once; %v", most, s.Events(fsm.EventSafeModeEntered))
		}
	})
}

func TestAnAbortUndrainsOnlyNodesOnWhichNoWorkHasBegun(t *testing.T) {
	inSite(t, 5, 3, fiveOfWhichFour, func(s *site) {
		s.start(settingsOf(maintenance.Reboot, 1))
		s.await("n2 drains", func() bool { return s.drained("n2") })
		if s.Must(fsm.Command(&storev1.AbortMaintenance{})); s.drained("n2") {
			t.Error("n2 is drained")
		}
		s.pass(5 * time.Second)
		s.start(settingsOf(maintenance.Reboot, 1))
		s.await("n2 reboots", func() bool { return len(s.worked) > 0 })
		s.Must(fsm.Command(&storev1.AbortMaintenance{}))
		if s.pass(30 * time.Second); !s.drained("n2") {
			t.Error("n2 is not drained")
		}
		// The next maintenance takes that node first, and undrains it.
		s.start(settingsOf(maintenance.Reboot, 1))
		s.awaitState(finished)
		s.hasWorked("n2", "n2", "n3", "n4", "n5", "n1")
	})
}

// The leader may decide on an old state, so Apply must not rely on its check.
func TestAGrantItselfChecksTheQuorumAndTheFloors(t *testing.T) {
	inSite(t, 5, 3, strings.Replace(fiveOfWhichFour, "floor: 4", "floor: 3", 1), func(s *site) {
		s.start(settingsOf(maintenance.Reboot, 1))
		s.await("n2 drains", func() bool { return s.drained("n2") })
		s.world.run(10 * time.Second)
		grant := func(want string, unavailable ...string) {
			t.Helper()
			s.try(&storev1.AskMaintenance{Run: s.run})
			c := &storev1.AdvanceMaintenance{
				Run: s.run, Node: "n2", Phase: maintenance.Draining, NextPhase: maintenance.Working, Facts: &storev1.MemberFacts{Voters: s.voters, Unavailable: unavailable},
			}
			if _, refusal := s.try(c); refusal != want {
				t.Fatalf("the refusal is %q, not %q", refusal, want)
			}
		}
		grant(reasons.HostNeededForQuorum, "n3")
		s.try(&storev1.DrainNode{Id: "n3", Drained: true})
		grant(reasons.HostNeededForQuorum)
		s.try(&storev1.DrainNode{Id: "n3"})
		s.SetState("n4", v1.NodeState_NODE_STATE_DOWN)
		s.SetState("n5", v1.NodeState_NODE_STATE_DOWN)
		grant(reasons.StopUnderFloor)
		s.world.run(10 * time.Second)
		grant("")
	})
}
