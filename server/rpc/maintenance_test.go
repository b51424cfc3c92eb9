package rpc

import (
	"context"
	"testing"
	"time"

	"roster/client"
	"roster/fsm"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
	"roster/server/rpc/rpcerror"
)

var byCommand = &v1.MaintenanceSettings{Work: maintenance.Command}

// granted returns an API in which a maintenance has granted n-1, and its caller has stopped asking.
// The caller is the API's client if own is true, and otherwise another user.
func granted(t *testing.T, own bool) (*testAPI, v1.MaintenanceServiceClient) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	api := v1.NewMaintenanceServiceClient(l)
	if own {
		_, err := api.StartMaintenance(t.Context(), &v1.StartMaintenanceRequest{RequestId: l.RequestID(), Settings: byCommand})
		l.must(err)
	} else {
		l.log.Must(fsm.Command(&storev1.StartMaintenance{Nodes: []string{"n-1"}, Settings: byCommand}))
	}
	run := l.log.Machine.State().Maintenance().GetRun()
	for phase := maintenance.Pending; phase < maintenance.Working; phase++ {
		l.log.Must(fsm.Command(&storev1.AskMaintenance{Run: run}))
		l.log.Must(fsm.Command(&storev1.AdvanceMaintenance{Run: run, Node: "n-1", Phase: phase, NextPhase: phase + 1}))
	}
	l.log.Ahead(time.Minute)
	l.log.Register("n-2", "imap") // this entry has the later time
	return l, api
}

func TestAnotherUserTakesAnOpenGrantOnlyWithTheFlag(t *testing.T) {
	failed := func(l *testAPI) {
		run := l.log.Machine.State().Maintenance().GetRun()
		l.log.Must(fsm.Command(&storev1.ReportMaintenance{Run: run, Node: "n-1", Outcome: v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_FAILED}))
	}
	abort := func(l *testAPI) { l.log.Must(fsm.Command(&storev1.AbortMaintenance{})) }
	undrain := func(l *testAPI) { abort(l); l.log.Must(fsm.Command(&storev1.DrainNode{Id: "n-1"})) }
	nothing := func(*testAPI) {}
	for name, c := range map[string]struct {
		own, flag bool
		before    func(*testAPI)
		start     string // the node of a new maintenance; empty for a resume
		refusal   string
	}{
		"another user resumes":           {before: nothing, refusal: reasons.GrantOfOtherUser},
		"another user takes over":        {before: nothing, flag: true},
		"the owner resumes":              {before: nothing, own: true},
		"the command has a result":       {before: failed},
		"another user starts again":      {before: abort, start: "n-1", refusal: reasons.GrantOfOtherUser},
		"another user starts with flag":  {before: abort, start: "n-1", flag: true},
		"the owner starts again":         {before: abort, start: "n-1", own: true},
		"another user takes other nodes": {before: abort, start: "n-2"},
		"the node was undrained":         {before: undrain, start: "n-1"},
	} {
		t.Run(name, func(t *testing.T) {
			l, api := granted(t, c.own)
			c.before(l)
			var err error
			if c.start == "" {
				_, err = api.ResumeMaintenance(t.Context(), &v1.ResumeMaintenanceRequest{RequestId: l.RequestID(), TakeOver: c.flag})
			} else {
				_, err = api.StartMaintenance(t.Context(), &v1.StartMaintenanceRequest{RequestId: l.RequestID(), Nodes: []string{c.start}, Settings: byCommand, TakeOver: c.flag})
			}
			if client.Reason(err) != c.refusal || (err == nil) != (c.refusal == "") {
				t.Errorf("the answer is %v, not %q", err, c.refusal)
			}
		})
	}
}

// noHostMembers is a group of one member that has a host of its own.
type noHostMembers struct{ leader.Members }

func (noHostMembers) Leader() string                                       { return self }
func (noHostMembers) Voters() []string                                     { return []string{self} }
func (noHostMembers) Unavailable(context.Context, []string) []string       { return nil }
func (noHostMembers) On(context.Context, *fsm.State, ...*v1.Node) []string { return nil }

func TestARunFromAfterTheSnapshotIsNotCalledResumed(t *testing.T) {
	l, api := granted(t, true)
	run := l.log.Machine.State().Maintenance().GetRun()
	for asked, want := range map[uint64]rpcerror.Reason{run - 1: reasons.MaintenanceResumed, run + 100: reasons.NoMaintenance} {
		if _, err := api.NextMaintenanceNodes(t.Context(), &v1.NextMaintenanceNodesRequest{Run: asked}); !rpcerror.Is(err, want) {
			t.Errorf("run %d beside run %d: %v", asked, run, err)
		}
	}
}

func TestEventsNameTheCallerAndTheProgramWithoutItsArguments(t *testing.T) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	api := v1.NewMaintenanceServiceClient(l)
	started, err := api.StartMaintenance(t.Context(), &v1.StartMaintenanceRequest{RequestId: l.RequestID(), Settings: byCommand, Program: "/opt/push --password a/b"})
	l.must(err)
	for phase := maintenance.Pending; phase < maintenance.Working; phase++ {
		l.log.Must(fsm.Command(&storev1.AskMaintenance{Run: started.GetRun()}))
		l.log.Must(fsm.Command(&storev1.AdvanceMaintenance{Run: started.GetRun(), Node: "n-1", Phase: phase, NextPhase: phase + 1}))
	}
	l.log.Must(fsm.Command(&storev1.AskMaintenance{Run: started.GetRun(), Leave: true}))
	_, err = api.ResumeMaintenance(t.Context(), &v1.ResumeMaintenanceRequest{RequestId: l.RequestID(), Program: "ssh"})
	l.must(err)
	caller := l.log.Machine.State().Maintenance().GetActor()
	for kind, program := range map[string]string{fsm.EventMaintenanceStarted: "push", fsm.EventMaintenanceGranted: "push", fsm.EventMaintenanceResumed: "ssh"} {
		e := l.log.Events(kind)[0]
		if args := e.GetMessage().GetArgs(); args["program"] != program || e.GetActor() != caller && args["actor"] != caller {
			t.Errorf("%s: %v", kind, e)
		}
	}
}
