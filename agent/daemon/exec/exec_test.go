package exec_test

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent/daemon"
	"roster/agent/daemon/conformance"
	"roster/agent/daemon/exec"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

func TestKeepsTheContract(t *testing.T) {
	require.Long(t)
	for variant, mode := range map[string]v1.ChangeMode{
		"live":    v1.ChangeMode_CHANGE_MODE_LIVE,
		"overlap": v1.ChangeMode_CHANGE_MODE_OVERLAP,
		"restart": v1.ChangeMode_CHANGE_MODE_RESTART,
	} {
		t.Run(variant, func(t *testing.T) {
			t.Parallel() // the driver is idle most of the time
			conformance.Run(t, func(t *testing.T, spec daemon.Spec) conformance.Subject {
				return conformance.Subject{
					Open:     func(t *testing.T) daemon.Driver { return open(t, spec, scripts(spec, variant)) },
					Mode:     mode,
					Outlives: true,
					ByHand: func(t *testing.T) {
						byHand(t, scripts(spec, variant), "start")
						t.Cleanup(func() { byHand(t, scripts(spec, variant), "stop") })
					},
					Variant: variant,
				}
			})
		})
	}
}

// During a reload, or while a new process replaces the old one, a status script
// may report "not running".
func TestAStatusThatSaysNoForAMomentRestartsNothing(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	d := open(t, spec, scripts(spec, "restart"))
	want := daemon.Set{"imap": daemon.Open}
	must(t, d.Set(t.Context(), want))
	before := observe(t, d)
	no := filepath.Join(spec.Dir, "says-no")
	must(t, os.WriteFile(no, nil, 0o600))

	back := time.AfterFunc(100*time.Millisecond, func() { _ = os.Remove(no) })
	defer back.Stop()
	if o := observe(t, d); !o.Running || o.Detail != "" {
		t.Fatalf("observed %+v", o)
	}
	// The script may report "not running" for a long time while the daemon's
	// program listens.
	must(t, os.WriteFile(no, nil, 0o600))
	if o := observe(t, d); !o.Running || !strings.Contains(o.Detail, "still listens") {
		t.Fatalf("observed %+v", o)
	}
	must(t, d.Set(t.Context(), want))
	must(t, os.Remove(no))
	if o := observe(t, d); o.PID != before.PID || o.Detail != "" {
		t.Fatalf("observed %+v, before it was %+v", o, before)
	}
	if got := output(t, spec); got != "start" {
		t.Fatalf("the script was run with %s", got)
	}
	must(t, d.Set(t.Context(), daemon.Set{}))
	must(t, d.Close())
}

func TestWhereStatusCannotTellNothingIsChanged(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	good := scripts(spec, "restart")
	d := open(t, spec, good)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	must(t, d.Close())
	for name, status := range map[string][]string{
		"it fails":       {"/bin/sh", "-c", "echo the disk is full; exit 1"},
		"it hangs":       {"/bin/sh", "-c", "echo the disk is full; sleep 1000"},
		"it is not here": {"/no/such/script"},
	} {
		bad := exec.Scripts{ExecConfig: proto.CloneOf(good.ExecConfig)}
		bad.Status, bad.AnswerWithin = status, durationpb.New(2*time.Second)
		d := open(t, spec, bad)
		_, seen := d.Observe(t.Context())
		for verb, err := range map[string]error{
			"start": d.Set(t.Context(), daemon.Set{"imap": daemon.Open}), "stop": d.Set(t.Context(), daemon.Set{}), "observe": seen,
		} {
			if err == nil || !strings.Contains(err.Error(), "not known") {
				t.Errorf("%s, %s: %v", name, verb, err)
			}
		}
		must(t, d.Close())
	}
	if got := output(t, spec); got != "start" {
		t.Fatalf("the script was run with %s", got)
	}
	d = open(t, spec, good)
	must(t, d.Set(t.Context(), daemon.Set{}))
	must(t, d.Close())
}

func TestAScriptThatDoesNotDoItsWorkIsAnError(t *testing.T) {
	require.Long(t)
	spec := conformance.Spec(t, "imap")
	good := scripts(spec, "restart")
	for _, c := range []struct {
		start []string
		want  string
	}{
		{[]string{"/bin/sh", "-c", "echo no certificate >&2; exit 4"}, "status 4: no certificate"},
		{[]string{"/bin/true"}, "does not run"},
	} {
		bad := exec.Scripts{ExecConfig: proto.CloneOf(good.ExecConfig)}
		bad.Start = c.start
		d := open(t, spec, bad)
		if err := d.Set(t.Context(), daemon.Set{"imap": daemon.Open}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("start %v: %v", c.start, err)
		}
		must(t, d.Set(t.Context(), daemon.Set{}))
		must(t, d.Close())
	}
	bad := exec.Scripts{ExecConfig: proto.CloneOf(good.ExecConfig)}
	bad.Stop = []string{"/bin/true"}
	d := open(t, spec, bad)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	if err := d.Set(t.Context(), daemon.Set{}); err == nil || !strings.Contains(err.Error(), "still runs") {
		t.Error(err)
	}
	if o := observe(t, d); !o.Running {
		t.Errorf("it runs on and is still this driver's to stop: %+v", o)
	}
	must(t, d.Close())
	d = open(t, spec, good)
	must(t, d.Set(t.Context(), daemon.Set{}))
	must(t, d.Close())
}

// If a daemon crashed and another program started it again, it does not belong
// to this driver.
func TestWhatSomebodyElseStartedAfterACrashIsNotStopped(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	s := scripts(spec, "restart")
	d := open(t, spec, s)
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	must(t, syscall.Kill(int(observe(t, d).PID), syscall.SIGKILL))
	await.True(t, time.Minute, "its end is seen", func() bool { return !observe(t, d).Running })
	byHand(t, s, "start")
	defer byHand(t, s, "stop")
	must(t, d.Set(t.Context(), daemon.Set{}))
	if o := observe(t, d); o.Running || !o.Adoptable {
		t.Fatalf("observed %+v", o)
	}
	must(t, d.Close())
}

// A process counts as ended before its last thread has closed its ports.
func TestAStartWaitsForThePortsOfAProcessThatEnds(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	d := open(t, spec, scripts(spec, "restart"))
	old, err := net.Listen("tcp", loopback.Address(int(spec.Services[0].GetEndpoints()[0].GetPort())))
	must(t, err)
	defer time.AfterFunc(200*time.Millisecond, func() { _ = old.Close() }).Stop()
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	must(t, d.Set(t.Context(), daemon.Set{}))
	must(t, d.Close())
}

func TestTheEndIsToldAlthoughStatusPrintsNoPid(t *testing.T) {
	spec := conformance.Spec(t, "imap")
	s := scripts(spec, "restart")
	s.Status = []string{"/bin/sh", "-c", `/bin/sh "$0" status >/dev/null`, s.Status[1]}
	d := open(t, spec, s)
	defer d.Close()
	must(t, d.Set(t.Context(), daemon.Set{"imap": daemon.Open}))
	defer byHand(t, s, "stop")
	await.True(t, time.Minute, "the process that listens is watched", func() bool { return observe(t, d).PID == 0 && d.Ended() != nil })
	ended := d.Ended()
	byHand(t, s, "stop")
	select {
	case <-ended:
	case <-time.After(time.Minute):
		t.Fatal("the end is not told")
	}
}
