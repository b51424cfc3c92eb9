package session

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"roster/integration/rig/fixture"
	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

var errNobody = errors.New("nobody leads")

// reports counts the reports that were proposed.
func (d *testCluster) reports() (n int) {
	for _, c := range d.Commands() {
		if c.GetReportNode() != nil {
			n++
		}
	}
	return n
}

// started returns an agent that should serve imap, and the generation of its set.
func (d *testCluster) started() (*agent, uint64) {
	d.t.Helper()
	d.Apply(one)
	a := d.agent("n", "imap")
	a.set()
	d.Move("n", v1.Action_ACTION_START, "imap", "test", "imap")
	return a, a.set().GetGeneration()
}

// settle waits for everything that can happen without time passing.
func (a *agent) settle() { a.heard() }

func TestAReportIsWrittenOncePerChange(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a, generation := d.started()
		for range 30 {
			a.beat(generation, serving("imap"))
			a.settle()
			time.Sleep(beat)
		}
		if n := d.reports(); n != 1 {
			t.Errorf("%d reports of one change", n)
		}
		failing := &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_FAILING, Detail: "no greeting"}
		a.beat(generation, failing)
		a.settle()
		if n := d.reports(); n != 2 {
			t.Errorf("%d reports after the second change", n)
		}
	})
}

func TestAReportThatWasNotWrittenIsTriedAgainByItself(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a, generation := d.started()
		d.Fail(func(*storev1.Command) error { return errNobody })
		a.beat(generation, serving("imap"))
		a.settle()
		d.Fail(nil)
		// No other heartbeat arrives.
		time.Sleep(beat / 2)
		synctest.Wait()
		if got := node.Report(d.Machine.State().Node("n"), "imap").GetState(); got != v1.ServiceState_SERVICE_STATE_SERVING {
			t.Errorf("the record has %v", got)
		}
	})
}

func TestWhatTheStateMachineRefusedIsNotAskedAgainUnchanged(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a, generation := d.started()
		twice := []*v1.ServiceReport{serving("imap"), serving("imap")}
		for range 10 {
			a.beat(generation, twice...)
			a.settle()
			time.Sleep(beat)
		}
		if n := d.reports(); n != 1 {
			t.Errorf("an invalid report was proposed %d times", n)
		}
		a.beat(generation, serving("imap"))
		a.settle()
		if n := d.reports(); n != 2 {
			t.Errorf("a valid one after it was not proposed")
		}
	})
}

// After a restore, a service that is not reported as serving leaves the node's set. So the
// member must wait until a restarted agent has probed all its services.
func TestNothingIsWrittenUntilTheAgentKnowsTheStateOfEachService(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a := d.open(d.hub, &v1.Hello{Capability: LeastCapability, ClusterId: fixture.ClusterID, Node: "n", Instance: fixture.Instance("n"), Claims: fixture.Claims("imap", "jmap"), Generation: 7})
		a.welcomed()
		a.beat(7, serving("imap"), &v1.ServiceReport{Service: "jmap"})
		a.settle()
		if n := d.reports(); n != 0 || !d.Machine.State().Node("n").GetUnconfirmed() {
			t.Errorf("%d reports were written before jmap was probed", n)
		}
		if seen := d.hub.Sessions(); len(seen) != 1 || !seen[0].Unrecorded {
			t.Errorf("the sessions are %v", seen)
		}
		a.beat(7, serving("imap"), serving("jmap"))
		a.settle()
		if d.Machine.State().Node("n").GetUnconfirmed() {
			t.Error("the complete report was not written")
		}
	})
}

// A report about an old set cannot make a service ready. The record says so, and the
// agent repeats its report until it has the new set.
func TestAnAgentThatLagsDoesNotFillTheLog(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a, generation := d.started()
		for range 10 {
			a.beat(generation-1, serving("imap"))
			a.settle()
			time.Sleep(beat)
		}
		if n := d.reports(); n != 1 {
			t.Errorf("%d reports of an old set", n)
		}
		a.beat(generation, serving("imap"))
		a.settle()
		if got := node.Report(d.Machine.State().Node("n"), "imap").GetState(); got != v1.ServiceState_SERVICE_STATE_SERVING {
			t.Errorf("of the new set: %v", got)
		}
	})
}

// hookProposer lets the leader do something between a report's commit and its answer.
type hookProposer struct {
	*fixture.Log
	do func()
}

func (m *hookProposer) Propose(ctx context.Context, caller, id string, c *storev1.Command) (*storev1.Result, error) {
	result, err := m.Log.Propose(ctx, caller, id, c)
	if do := m.do; do != nil && c.GetReportNode() != nil {
		m.do = nil
		do()
	}
	return result, err
}

// A new leader marks a node down and up while the node's report is on its way. The
// record then needs the report again, although the agent has nothing new to report.
func TestANodeThatWasDownWhileItReportedReportsAgain(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		proposer := &hookProposer{Log: d.Log}
		hub, err := New(Config{Machine: d.Machine, Proposer: proposer, HasLeader: func() bool { return true }, Fresh: caughtUp(d.Log, d.Machine), Heartbeat: beat})
		if err != nil {
			t.Fatal(err)
		}
		d.hub = hub
		a, generation := d.started()
		proposer.do = func() {
			d.SetState("n", v1.NodeState_NODE_STATE_DOWN)
			d.SetState("n", v1.NodeState_NODE_STATE_UP)
		}
		for range 3 {
			a.beat(generation, serving("imap"))
			a.settle()
			time.Sleep(beat)
		}
		if got := node.Report(d.Machine.State().Node("n"), "imap"); got.GetState() != v1.ServiceState_SERVICE_STATE_SERVING {
			t.Errorf("it serves, and the record has %v", got)
		}
	})
}

func TestChangedTextsAreWrittenSeldom(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a, generation := d.started()
		detail := func(i int) *v1.ServiceReport {
			return &v1.ServiceReport{
				Service: "imap", State: v1.ServiceState_SERVICE_STATE_FAILING, Sessions: new(uint32(i)),
				Detail: fmt.Sprintf("read tcp 127.0.0.1:%d: reset", 40000+i),
			}
		}
		const minute = 30
		for i := range minute {
			a.beat(generation, detail(i))
			a.settle()
			time.Sleep(beat)
		}
		if n := d.reports(); n < 2 || n > minute/textsEvery+1 {
			t.Errorf("%d reports of %d heartbeats that differ in words", n, minute)
		}
	})
}

func TestAServiceThatFlapsDoesNotFillTheLog(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a, generation := d.started()
		states := []v1.ServiceState{v1.ServiceState_SERVICE_STATE_FAILING, v1.ServiceState_SERVICE_STATE_SERVING}
		began := time.Now()
		for i := range 1000 {
			a.beat(generation, &v1.ServiceReport{Service: "imap", State: states[i%2]})
			a.settle()
			time.Sleep(10 * time.Millisecond)
		}
		most := writeBurst + int(4*time.Since(began)/beat) + 1
		if n := d.reports(); n < writeBurst || n > most {
			t.Errorf("%d reports, at most %d", n, most)
		}
		time.Sleep(beat)
		synctest.Wait()
		if got := node.Report(d.Machine.State().Node("n"), "imap").GetState(); got != states[1] {
			t.Errorf("the last word was not written: %v", got)
		}
	})
}

// A mail queue changes all the time. Its size is written to the log only sometimes.
// Each change is written only while an operator waits for the queue to become empty.
func TestCountsDoNotFillTheLog(t *testing.T) {
	const beats = 600
	for name, c := range map[string]struct {
		state  v1.ServiceState
		queued func(beat int) uint32
		most   int
	}{
		"a queue of about the same size": {v1.ServiceState_SERVICE_STATE_SERVING, func(i int) uint32 { return 500 + uint32(i%300) }, 1},
		"a queue that grows":             {v1.ServiceState_SERVICE_STATE_SERVING, func(i int) uint32 { return uint32(i * i) }, 20},
		"a queue that is often empty":    {v1.ServiceState_SERVICE_STATE_SERVING, func(i int) uint32 { return uint32(i % 2) }, beats/(3*textsEvery) + 1},
		"a queue that drains":            {v1.ServiceState_SERVICE_STATE_DRAINING, func(i int) uint32 { return beats - uint32(i) }, beats/textsEvery + 1},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(d *testCluster) {
				a, generation := d.started()
				for i := range beats {
					a.beat(generation, &v1.ServiceReport{Service: "imap", State: c.state, QueuedMessages: new(c.queued(i))})
					a.settle()
					time.Sleep(beat)
				}
				if n := d.reports(); n == 0 || n > c.most {
					t.Errorf("%d reports of %d heartbeats, at most %d", n, beats, c.most)
				}
				known, last := node.Report(d.Machine.State().Node("n"), "imap").GetQueuedMessages(), c.queued(beats-1)
				if max(known, last) > 2*min(known, last)+uint32(textsEvery) {
					t.Errorf("the record has %d messages, and there are %d", known, last)
				}
			})
		})
	}
}

func TestANodeThatReturnsIsReadyWithoutAFurtherHeartbeat(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		d.Apply(one)
		a := d.agent("n", "imap")
		d.Move("n", v1.Action_ACTION_START, "imap", "test", "imap")
		a.heard()
		a.beat(d.Machine.State().Node("n").GetGeneration(), serving("imap"))
		a.heard()
		d.SetState("n", v1.NodeState_NODE_STATE_DOWN)
		d.SetState("n", v1.NodeState_NODE_STATE_UP)
		a.heard()
		if n := d.Machine.State().Node("n"); !node.Serving(n, "imap") {
			t.Errorf("its reports are %v", n.GetReports())
		}
	})
}
