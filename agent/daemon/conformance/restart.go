package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"roster/agent/daemon"
)

func survivesReopen(t *fixture) {
	before := t.start()
	session := t.dial(t.spec.Services[0], 0)
	t.reopen()
	if !t.Outlives {
		t.refuses(t.spec.Services[0])
		session.expectClosed()
		return
	}
	session.expectOpen()
	t.unchanged(before)
	t.set(t.all(daemon.Open))
	t.unchanged(before)
	session.expectOpen()
	t.set(t.all(daemon.Absent))
	session.expectClosed()
}

// interrupted cancels Set after various delays, and reopens the driver each time. It
// checks that the next Set recovers from the unfinished change.
func interrupted(t *fixture) {
	other := t.all(daemon.Open)
	if len(other) > 1 {
		other[t.spec.Services[0].GetName()] = daemon.Absent
	} else {
		other = t.all(daemon.Absent)
	}
	for i, after := range []time.Duration{0, 1, 4, 10, 20, 40, 80, 160} {
		want := []daemon.Set{t.all(daemon.Open), other}[i%2]
		ctx, cancel := context.WithTimeout(t.Context(), after*time.Millisecond)
		_ = t.driver.Set(ctx, want) // it may have finished in time
		cancel()
		t.reopen()
		if i%3 == 0 {
			t.start()
			t.expectOneDaemon()
		}
	}
	t.start()
	t.expectOneDaemon()
}

func foreignIsLeftAlone(t *fixture) {
	before, session := t.byHand()
	t.set(t.all(daemon.Absent))
	t.reopen()
	session.expectOpen()
	if o := t.observe(); o.Running || !o.Adoptable || o.PID != before.PID {
		t.Fatalf("observed %+v, before it was %+v", o, before)
	}
}

func takesOver(t *fixture) {
	before, session := t.byHand()
	t.set(t.all(daemon.Open))
	if o := t.serves(); o.PID != before.PID {
		t.Fatalf("observed %+v of a daemon that was taken over, before it was %+v", o, before)
	}
	t.reopen()
	t.set(t.all(daemon.Open))
	if o := t.serves(); o.PID != before.PID {
		t.Fatalf("the next driver observed %+v, before it was %+v", o, before)
	}
	session.expectOpen()
	t.set(t.all(daemon.Absent))
	session.expectClosed()
	t.refuses(t.spec.Services...)
	if o := t.observe(); o.Running || o.Adoptable {
		t.Fatalf("observed %+v of a daemon that was stopped", o)
	}
}

func takesOverAsItIs(t *fixture) {
	before, _ := t.byHand()
	t.set(daemon.Set{daemon.Idle: daemon.Open})
	if o := t.observe(); !o.Running || o.PID != before.PID {
		t.Fatalf("observed %+v of a daemon that was taken over, before it was %+v", o, before)
	}
	t.set(t.all(daemon.Absent))
	t.set(daemon.Set{daemon.Idle: daemon.Open})
	if o := t.observe(); o.Running || o.Adoptable {
		t.Fatalf("observed %+v of a daemon that was stopped", o)
	}
}

// byHand starts the daemon without the driver and opens a session.
func (t *fixture) byHand() (daemon.Observation, *session) {
	t.Helper()
	if t.ByHand == nil {
		t.Skip("this driver takes nothing over")
	}
	t.ByHand(t.T)
	t.answers(t.spec.Services...)
	session := t.dial(t.spec.Services[0], 0)
	t.counts(t.spec.Services[0], 1)
	o := t.observe()
	if o.Running || !o.Adoptable {
		t.Fatalf("observed %+v of a daemon that was started by hand", o)
	}
	return o, session
}

// reopen closes the driver and opens a new one with the same folder.
func (t *fixture) reopen() {
	t.Helper()
	t.must("close", t.driver.Close())
	t.driver = t.Open(t.T)
}

// agentKilled kills agents while they change the daemon, and checks that the next agent
// recovers from the unfinished change.
func agentKilled(t *fixture) {
	if t.Variant == "" {
		t.Skip("this driver does not open in a process of its own")
	}
	spec, err := json.Marshal(t.spec)
	t.must("write the spec", err)
	self, err := os.Executable()
	t.must("find the test binary", err)
	for i := range 10 {
		t.must("close", t.driver.Close())
		agent := exec.Command(self)
		agent.Env = append(os.Environ(), agentSpec+"="+string(spec), agentVariant+"="+t.Variant)
		var output strings.Builder
		agent.Stdout, agent.WaitDelay = &output, time.Second
		t.must("start an agent", agent.Start())
		<-time.After(time.Duration(i*i*5) * time.Millisecond) // kill it at different moments
		t.must("kill the agent", agent.Process.Kill())
		if err := agent.Wait(); agent.ProcessState.Exited() {
			t.Fatalf("the agent ended by itself: %v\n%s", err, &output)
		}
		t.driver = t.Open(t.T)
		if err := t.driver.Set(t.Context(), t.all(daemon.Open)); err != nil {
			t.Log(err) // the kill may also have ended a starting process; t.start tries again
		}
		t.start()
		t.expectOneDaemon()
	}
}

// Environment variables of the agent process that a test kills.
const agentSpec, agentVariant = "TEST_AGENT_SPEC", "TEST_AGENT_VARIANT"

// Agent turns this process into an agent that changes a daemon's services in an
// endless loop, if the environment asks for it. Call it first in TestMain. open
// returns the driver for a Subject with that Variant.
func Agent(open func(spec daemon.Spec, variant string) (daemon.Driver, error)) {
	text := os.Getenv(agentSpec)
	if text == "" {
		return
	}
	var spec daemon.Spec
	err := json.Unmarshal([]byte(text), &spec)
	if err != nil {
		panic(err)
	}
	d, err := open(spec, os.Getenv(agentVariant))
	if err != nil {
		panic(err)
	}
	for i := 0; ; i++ {
		set := make(daemon.Set)
		for j, s := range spec.Services {
			if i%2 == 0 || j > 0 {
				set[s.GetName()] = daemon.Open
			}
		}
		// Like a real agent, it tries again: a script of the killed agent may still run.
		for tries := 1; ; tries++ {
			err := d.Set(context.Background(), set)
			if err == nil {
				break
			}
			if fmt.Println(err); tries == 3 {
				os.Exit(1)
			}
		}
	}
}
