package versions

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/host/procfs"
	v1 "roster/proto/roster/v1"
)

// host runs a copy of sleep, to which a version was appended.
type host struct {
	t               *testing.T
	c               Config
	program, config string
	pid             int
	reloaded        time.Time
}

func (h *host) write(path, text string) {
	h.t.Helper()
	old := time.Now().Add(-time.Hour) // as in a package
	if err := errors.Join(os.WriteFile(path+".new", []byte(text), 0o755), os.Chtimes(path+".new", old, old), os.Rename(path+".new", path)); err != nil {
		h.t.Fatal(err)
	}
}

func (h *host) install(version string) {
	text, err := os.ReadFile(lookPath("sleep"))
	if err != nil {
		h.t.Fatal(err)
	}
	h.write(h.program, string(text)+"\nmade_as="+version+"\n")
}

// tick waits until the clock of files has surely advanced.
func tick() { <-time.After(3 * clockSlack) }

func (h *host) start() {
	cmd := &exec.Cmd{Path: h.program, Args: []string{"sleep", "600"}}
	if err := cmd.Start(); err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	h.pid = cmd.Process.Pid
	tick()
}

func newHost(t *testing.T) *host {
	dir := t.TempDir()
	h := &host{t: t, program: filepath.Join(dir, "maild"), config: filepath.Join(dir, "a.conf")}
	h.c = Config{
		Runner: command.Runner{Spec: daemon.Spec{Dir: dir}}, Command: []string{"grep", "-aom1", "made_as=.*", Placeholder},
		Files: []string{filepath.Join(dir, "*.conf")}, Reloaded: func(context.Context, procfs.ID) time.Time { return h.reloaded },
	}
	h.install("1.0")
	h.write(h.config, "one")
	h.start()
	return h
}

func (h *host) want(w *Watch, running, disk string, program bool, config string) {
	h.t.Helper()
	r := w.Look(h.t.Context(), true, true, slices.Values([]int{h.pid}))
	if r.GetVersion() != running || r.GetDiskVersion() != disk || r.GetProgramChanged() != program || r.GetChangedConfig() != config || (running == "") != (r.GetVersionError() != "") {
		h.t.Fatalf("%v; want %q, %q, %v, %q", r, running, disk, program, config)
	}
}

func TestTheVersionIsThatOfTheProcess(t *testing.T) {
	h := newHost(t)
	w := New(h.c)
	h.want(w, "1.0", "1.0", false, "")
	h.install("1.1")
	h.want(w, "1.0", "1.1", true, "")
	h.want(New(h.c), "1.0", "1.1", true, "")
	h.start()
	h.want(w, "1.1", "1.1", false, "")
}

func TestFilesThatChangedBeforeTheFirstLookAreNewer(t *testing.T) {
	h := newHost(t)
	h.install("1.1")
	h.write(h.config, "two")
	h.want(New(h.c), "1.0", "1.1", true, h.config)

	h.c.Runner.Spec.Dir, h.c.Command = t.TempDir(), []string{"echo", "1.1"} // it knows only the disk
	h.want(New(h.c), "", "1.1", true, h.config)
}

func TestAnotherProgramThanTheDaemonHasNoVersion(t *testing.T) {
	h := newHost(t)
	h.c.Names = []string{"stalwart"}
	h.want(New(h.c), "", "", false, "")
}

func TestAConfigIsNewerUntilTheDaemonReadsIt(t *testing.T) {
	h := newHost(t)
	w, more := New(h.c), filepath.Join(filepath.Dir(h.config), "b.conf")
	h.want(w, "1.0", "1.0", false, "")
	h.write(h.config, "one")
	h.want(w, "1.0", "1.0", false, "")
	w.OwnChange(func() { h.write(h.config, "the agent's") })
	h.want(w, "1.0", "1.0", false, "")

	h.write(h.config, "two")
	h.want(w, "1.0", "1.0", false, h.config)
	w.OwnChange(func() { h.write(h.config, "two, and the agent's") })
	w = New(h.c)
	h.want(w, "1.0", "1.0", false, h.config)
	h.reloaded = time.Now()
	h.want(w, "1.0", "1.0", false, "")

	tick()
	h.write(more, "added")
	h.want(w, "1.0", "1.0", false, more)
	h.reloaded = time.Now()
	h.want(w, "1.0", "1.0", false, "")
	if err := os.Remove(more); err != nil {
		t.Fatal(err)
	}
	h.want(w, "1.0", "1.0", false, more)
}

func TestAPermitIsNeededOnceAndThenKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var use *v1.StoreUse
		dir := t.TempDir()
		p := NewPermit(dir, "pg", func(u *v1.StoreUse) { use = u })
		want := func(series string, replaces bool, want error) {
			t.Helper()
			if err := p.MayStart(t.Context(), series, replaces); !errors.Is(err, want) {
				t.Fatalf("%s: %v", series, err)
			}
		}
		answer := func(ticket, refusal string) {
			p.Hear(&v1.HeartbeatAck{GuardsStores: true, StoreAnswers: []*v1.StoreAnswer{{Ticket: ticket, Refusal: refusal}}})
		}
		want("0.15", false, ErrNotAdmitted)
		first := use.GetTicket()
		answer(first, "")
		p = NewPermit(dir, "pg", func(u *v1.StoreUse) { use = u })
		want("0.15", false, nil)
		want("0.16", true, ErrOtherSeries)
		want("0.15", true, nil)

		p.Stopped("0.16")
		answer(use.GetTicket(), "no")
		want("0.16", false, ErrOtherSeries)
		p.Stopped("0.15")
		answer(first, "")
		p.Hear(&v1.HeartbeatAck{}) // of a member that lags
		want("0.15", false, ErrNotAdmitted)

		p = NewPermit(t.TempDir(), "pg", func(*v1.StoreUse) {})
		p.Hear(&v1.HeartbeatAck{}) // of a cluster with schema 1
		want("0.16", false, nil)
	})
}

func TestAStalwartOfAnAgentWithoutPermitsStartsWithoutMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		if err := (command.Runner{Spec: daemon.Spec{Dir: dir}}).WriteRecord("it ran"); err != nil {
			t.Fatal(err)
		}
		var use *v1.StoreUse
		p := NewPermit(dir, "pg", func(u *v1.StoreUse) { use = u })
		if err := p.MayStart(t.Context(), "0.16", false); err != nil {
			t.Fatal(err)
		}
		p.Hear(&v1.HeartbeatAck{GuardsStores: true, StoreAnswers: []*v1.StoreAnswer{{Ticket: use.GetTicket(), Refusal: "no"}}})
		if err := p.MayStart(t.Context(), "0.16", false); !errors.Is(err, ErrOtherSeries) {
			t.Errorf("after a member's refusal: %v", err)
		}
		p = NewPermit(dir, "pg", func(*v1.StoreUse) {})
		if err := p.MayStart(t.Context(), "0.16", false); !errors.Is(err, ErrNotAdmitted) {
			t.Errorf("after the agent's restart: %v", err)
		}
	})
}

func TestFromVersion1OnASeriesIsTheFirstNumber(t *testing.T) {
	for version, want := range map[string]string{
		"0.15.5": "0.15", "0.16.18": "0.16", "1.0.3": "1.0", "1.1.0": "1.0", "1.12.0-rc1": "1.0", "2.1.0": "2.0", "10.4": "10.0", "": "", "devel": "",
	} {
		if got := Series(version); got != want {
			t.Errorf("%q has the series %q, want %q", version, got, want)
		}
	}
}

func TestOnlyAKnownOtherSeriesOnDiskIsAFault(t *testing.T) {
	for versions, want := range map[[2]string]bool{
		{"0.15.5", "0.16.18"}: true, {"1.4.0", "2.0.0"}: true, {"0.16.1", "0.16.18"}: false, {"1.0.0", "1.1.0"}: false, {"", "0.16.18"}: false, {"0.16.18", ""}: false,
	} {
		if err := OtherSeries(versions[0], versions[1]); (err != nil) != want {
			t.Errorf("%v: %v", versions, err)
		}
	}
}

func TestOnlyASeriesThatTheDriverDoesNotKnowGetsANote(t *testing.T) {
	for version, unknown := range map[string]bool{"": false, "0.15.5": false, "0.16.99": false, "0.17.0": true, "1.0.0": true} {
		if err := unknownVersion(daemon.Software{KnownSeries: []string{"0.15", "0.16"}}, version); (err != nil) != unknown {
			t.Errorf("%q gives %v", version, err)
		}
		if err := unknownVersion(daemon.Software{}, version); err != nil {
			t.Errorf("without a list, %q gives %v", version, err)
		}
	}
}
