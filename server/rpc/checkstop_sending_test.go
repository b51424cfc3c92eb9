package rpc

import (
	"testing"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/mail/taskreload"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/stop"
)

func TestAStalwartThatGoesOnSendingMayStopOnlyWithConsent(t *testing.T) {
	for name, c := range map[string]struct {
		driver, storage      string
		runs, allowed, sends bool
	}{
		"a container":          {"external", "pg", true, false, true},
		"with consent":         {"external", "pg", true, true, true},
		"it has been stopped":  {"external", "pg", false, false, false},
		"its queue is its own": {"external", "", true, false, false},
		"the agent stops it":   {"systemd", "pg", true, false, false},
	} {
		l, claims := serve(t), fixture.Claims("imap")
		claims.Services[0].Daemon, claims.Services[0].Driver, claims.Services[0].Storage = "mail", c.driver, c.storage
		l.log.RegisterAs("n", fixture.Instance("n"), claims)
		l.log.Must(fsm.Command(&storev1.ReportNode{
			Id: "n", Instance: fixture.Instance("n"), ReportedGeneration: l.node("n").GetGeneration(),
			Daemons: []*v1.DaemonReport{{Name: "mail", Software: "stalwart", Running: c.runs}},
		}))
		answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{"n"}, AllowStop: c.allowed})
		l.must(err)
		if named := len(stop.Only(answer.GetReasons(), reasons.GoesOnSending)) > 0; named != c.sends || answer.GetOk() != (!c.sends || c.allowed) {
			t.Errorf("%s: %v", name, answer)
		}
		drain, err := l.nodes().DrainNode(t.Context(), &v1.DrainNodeRequest{Id: "n"})
		if l.must(err); objects(drain) || len(stop.Only(drain.GetWarnings(), reasons.GoesOnSending)) > 0 != c.sends {
			t.Errorf("%s: the drain says %v", name, drain)
		}
	}
}

func TestAContainerThatGivesUpSendingNeedsNoConsent(t *testing.T) {
	for _, fixed := range []bool{false, true} {
		l, claims := serve(t), fixture.Claims("smtp-outbound")
		out := claims.GetServices()[0]
		out.Daemon, out.Driver, out.Storage, out.Task, out.AlwaysOn = "mail", "external", "pg", true, true
		report := &v1.ServiceReport{Service: "smtp-outbound", State: v1.ServiceState_SERVICE_STATE_STOPPED}
		if fixed {
			report.Notices = []*v1.Notice{{Code: taskreload.Fixed, Advice: true}}
		}
		l.log.RegisterAs("n", fixture.Instance("n"), claims)
		l.log.Must(fsm.Command(&storev1.ReportNode{
			Id: "n", Instance: fixture.Instance("n"), ReportedGeneration: l.node("n").GetGeneration(),
			Reports: []*v1.ServiceReport{report}, Daemons: []*v1.DaemonReport{{Name: "mail", Software: "stalwart", Running: true}},
		}))
		answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{"n"}})
		if l.must(err); len(stop.Only(answer.GetReasons(), reasons.GoesOnSending)) > 0 != fixed {
			t.Errorf("with fixed tasks %v: %v", fixed, answer)
		}
	}
}

func TestADrainedContainerMayNotStopDuringADelivery(t *testing.T) {
	for _, deliveries := range []uint32{0, 1} {
		l, claims := serve(t), fixture.Claims("smtp-outbound")
		out := claims.GetServices()[0]
		out.Daemon, out.Driver, out.Storage, out.Task, out.AlwaysOn = "mail", "external", "pg", true, true
		l.log.RegisterAs("n", fixture.Instance("n"), claims)
		l.log.Must(fsm.Command(&storev1.ReportNode{
			Id: "n", Instance: fixture.Instance("n"), ReportedGeneration: l.node("n").GetGeneration(),
			Reports: []*v1.ServiceReport{{Service: "smtp-outbound", State: v1.ServiceState_SERVICE_STATE_STOPPED, Sessions: &deliveries, QueuedMessages: new(uint32)}},
			Daemons: []*v1.DaemonReport{{Name: "mail", Software: "stalwart", Running: true}},
		}))
		answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{"n"}})
		if l.must(err); answer.GetOk() != (deliveries == 0) {
			t.Errorf("with %d deliveries: %v", deliveries, answer)
		}
	}
}
