package process_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent/daemon"
	"roster/agent/daemon/conformance"
	"roster/agent/daemon/process"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestCommandsOfTheConfigAreUsed(t *testing.T) {
	spec := conformance.Spec(t, "imap", "smtp-inbound")
	file := filepath.Join(t.TempDir(), "said")
	say := func(words string) []string { return []string{"/bin/sh", "-c", "echo " + words + " >> " + file} }
	c := greeter(spec, "live", "")
	c.Prepare = []*filev1.Command{{Argv: say("prepare $ROSTER_SERVICES")}}
	c.Apply = say("apply $ROSTER_SERVICES")
	c.Sessions = []string{"/bin/sh", "-c", "[ $ROSTER_SERVICE = imap ] && echo ' 3 ' || echo many"}
	c.Queue = []string{"/bin/echo", "12"}
	c.EndSessions = say("end $ROSTER_COUNT of $ROSTER_SERVICE")
	c.Stop = []string{"/bin/sh", "-c", "echo stop >> " + file + "; kill $ROSTER_PID"}
	d := open(t, spec, c)
	both := daemon.Set{"imap": daemon.Open, "smtp-inbound": daemon.Open}
	must(t, d.Set(t.Context(), both))
	o := serves(t, d, "imap")
	if n := o.Services["imap"].Sessions; n == nil || *n != 3 || o.Queued == nil || *o.Queued != 12 {
		t.Fatalf("observed %+v", o)
	}
	// A number that could not be determined must be nil, not 0.
	if o.Services["smtp-inbound"].Sessions != nil || !slices.ContainsFunc(o.Notices, func(n daemon.Notice) bool { return n.GetUnknown() == v1.Observed_OBSERVED_SESSIONS }) {
		t.Fatalf("observed %+v", o)
	}
	must(t, d.EndSessions(t.Context(), "imap", 2))
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Closed, "smtp-inbound": daemon.Open}))
	ended := d.Ended()
	must(t, syscall.Kill(int(o.PID), syscall.SIGKILL))
	<-ended
	// The queue is still on disk.
	if o := observe(t, d); o.Running || !o.Crashed || o.Queued == nil || *o.Queued != 12 {
		t.Fatalf("observed %+v of a daemon that was killed", o)
	}
	// apply may change things outside the daemon. It must run again for each
	// new process.
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Closed, "smtp-inbound": daemon.Open}))
	wipe(t, d)
	said, err := os.ReadFile(file)
	must(t, err)
	want := "prepare imap smtp-inbound\napply imap smtp-inbound\nend 2 of imap\napply smtp-inbound\nprepare smtp-inbound\napply smtp-inbound\nstop\n"
	if string(said) != want {
		t.Fatalf("commands:\n%swant:\n%s", said, want)
	}
}

func TestAReplacementBeginsBesideTheOldProcessAndWaitsForItsWork(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	c := greeter(spec, "overlap", "")
	var started, settled []string
	c.Arguments = func(_ context.Context, i process.Instance) (argv, env []string, err error) {
		started = append(started, i.Name)
		return []string{"-test.v"}, []string{"TEST_NODE=" + i.Name}, nil
	}
	c.Settle = func(_ context.Context, i process.Instance) error {
		if !i.Alive() {
			t.Error("the old process had ended before its work was done")
		}
		settled = append(settled, i.Name)
		return nil
	}
	d := open(t, spec, c)
	defer wipe(t, d)
	must(t, d.Replace(t.Context())) // there is no process to replace
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	before := serves(t, d, "imap")
	must(t, d.Replace(t.Context()))
	after := serves(t, d, "imap")
	if after.PID == before.PID || strings.Join(started, " ") != "a b" || strings.Join(settled, " ") != "a" {
		t.Fatalf("observed %+v, then %+v; started %v, settled %v", before, after, started, settled)
	}
}

// acceptsMailAtItsStop returns a daemon that serves, and the file with the length of its queue.
func acceptsMailAtItsStop(t *testing.T) (_ *process.Driver, queue string) {
	spec := conformance.Spec(t, "smtp-inbound")
	spec.Services[0].LocalQueue = true
	queue = filepath.Join(t.TempDir(), "queue")
	c := greeter(spec, "live", "")
	c.Queue = []string{"cat", queue}
	c.Stop = []string{"/bin/sh", "-c", "echo 1 > " + queue + "; kill $ROSTER_PID"}
	must(t, os.WriteFile(queue, []byte("0\n"), 0o600))
	d := open(t, spec, c)
	must(t, d.Set(t.Context(), daemon.Set{"smtp-inbound": daemon.Open}))
	serves(t, d, "smtp-inbound")
	return d, queue
}

func TestADaemonStopsWithMailIfThatIsAllowed(t *testing.T) {
	d, _ := acceptsMailAtItsStop(t)
	d.AllowQueuedMail(true)
	must(t, d.Set(t.Context(), daemon.Set{}))
	if o := observe(t, d); o.Running || o.Crashed {
		t.Errorf("observed %+v", o)
	}
}

func TestAMessageThatWasAcceptedDuringTheStopIsNotLeftBehind(t *testing.T) {
	d, queue := acceptsMailAtItsStop(t)
	if err := d.Set(t.Context(), daemon.Set{}); err == nil {
		t.Error("it is stopped, with a message in its queue")
	}
	if o := observe(t, d); o.Running || !o.Crashed || o.Queued == nil || *o.Queued != 1 {
		t.Errorf("observed %+v", o)
	}
	must(t, os.WriteFile(queue, []byte("0\n"), 0o600))
	must(t, d.Set(t.Context(), daemon.Set{}))
	if o := observe(t, d); o.Crashed || o.Unfinished {
		t.Errorf("observed %+v", o)
	}
}

func TestAnInterruptedReplacementIsUnfinishedUntilOneProcessIsLeft(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	c := greeter(spec, "overlap", "")
	ctx, cancel := context.WithCancel(t.Context())
	c.Settle = func(ctx context.Context, _ process.Instance) error { cancel(); return ctx.Err() }
	d := open(t, spec, c)
	want := daemon.Set{"imap": daemon.Open}
	must(t, d.Set(t.Context(), want))
	serves(t, d, "imap")
	if err := d.Replace(ctx); err == nil {
		t.Fatal("the old process was ended before its work was done")
	}
	must(t, d.Close())
	d = open(t, spec, greeter(spec, "overlap", ""))
	defer wipe(t, d)
	if o := serves(t, d, "imap"); !o.Unfinished {
		t.Fatalf("observed %+v, but the old process runs too", o)
	}
	must(t, d.Set(t.Context(), want))
	if o := observe(t, d); o.Unfinished {
		t.Fatalf("observed %+v", o)
	}
}

func TestAServiceThatLeftTheConfigRestartsNothing(t *testing.T) {
	spec := conformance.Spec(t, "imap", "smtp-inbound")
	c := greeter(spec, "restart", "")
	d := open(t, spec, c)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open, "smtp-inbound": daemon.Open}))
	before := serves(t, d, "imap")
	must(t, d.Close())
	spec.Services = spec.Services[:1]
	d = open(t, spec, c)
	defer wipe(t, d)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	if o := observe(t, d); o.PID != before.PID {
		t.Fatalf("observed %+v, before it was %+v", o, before)
	}
}

func TestAProcessIsPartialUntilItHasAllServicesOfTheConfig(t *testing.T) {
	spec := conformance.Spec(t, "imap", "smtp-inbound")
	d := open(t, spec, greeter(spec, "restart", ""))
	defer wipe(t, d)
	for _, c := range []struct {
		want    daemon.Set
		partial bool
	}{
		{daemon.Set{"imap": daemon.Open}, true},
		{daemon.Set{"imap": daemon.Open, "smtp-inbound": daemon.Open}, false},
	} {
		must(t, d.Set(t.Context(), c.want))
		if o := observe(t, d); !o.Running || o.Partial != c.partial {
			t.Errorf("%v: observed %+v", c.want, o)
		}
	}
}

func TestTheOldProcessKeepsServingIfTheNewOneExits(t *testing.T) {
	spec := conformance.Spec(t, "imap", "smtp-inbound")
	d := open(t, spec, greeter(spec, "overlap", ""))
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open, "smtp-inbound": daemon.Open}))
	before := serves(t, d, "imap")
	must(t, d.Close())
	d = open(t, spec, greeter(spec, "overlap", conformance.ExitsAtOnce))
	defer wipe(t, d)
	err := d.Set(t.Context(), daemon.Set{"imap": daemon.Open})
	if err == nil || !strings.Contains(err.Error(), "status 7") {
		t.Fatalf("set with a new process that ends at once: %v", err)
	}
	if o := observe(t, d); o.PID != before.PID || o.Services["smtp-inbound"].Mode != daemon.Open {
		t.Fatalf("observed %+v, before it was %+v", o, before)
	}
}

func TestWhatADeadProcessLeftOnThePortsIsEnded(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	c := greeter(spec, "restart", conformance.LeavesChild)
	c.KillAfter = durationpb.New(100 * time.Millisecond)
	d := open(t, spec, c)
	defer wipe(t, d)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	before := serves(t, d, "imap")
	ended := d.Ended()
	must(t, syscall.Kill(int(before.PID), syscall.SIGKILL))
	<-ended
	if o := observe(t, d); o.Running || o.Adoptable {
		t.Fatalf("observed %+v, but only a child is left", o)
	}
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	serves(t, d, "imap")
}

func TestWhatDoesNotEndIsKilledWithItsChildren(t *testing.T) {
	for _, fault := range []string{conformance.IgnoresTERM, conformance.LeavesChild} {
		spec := conformance.Spec(t, "imap")
		c := greeter(spec, "restart", fault)
		c.KillAfter = durationpb.New(100 * time.Millisecond)
		d := open(t, spec, c)
		must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
		serves(t, d, "imap")
		must(t, d.Set(t.Context(), daemon.Set{}))
		if o := observe(t, d); o.Running || o.Adoptable {
			t.Fatalf("%s: observed %+v", fault, o)
		}
		must(t, d.Close())
	}
}
