package agent

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/health/check"
	"roster/agent/health/monitor"
	"roster/agent/health/probe"
	"roster/agent/health/report"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

var (
	isReadyNow   = standing{state: isServing, ready: true}
	awaitsCheck  = standing{state: isStarting, closed: true}
	sickAndOpen  = standing{state: isServing, sick: true, ready: true}
	sickRefusing = standing{state: isServing, sick: true, closed: true}
)

func TestAServiceThatIsGoneGetsNoClientsWithoutAMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.serve("imap")
		h.member.stop()
		h.with(func() { h.probeErr = probe.ErrTimeout })
		h.becomes("imap", standing{state: isFailing, ready: true})
		h.with(func() { h.probeErr = probe.ErrRefused })
		h.becomes("imap", standing{state: isFailing, gone: true, closed: true})
		h.stays("imap", time.Minute, standing{state: isFailing, gone: true, closed: true})
		h.with(func() { h.probeErr = nil })
		h.becomes("imap", isReadyNow)
	})
}

func TestHealthOutlivesARestartOfTheAgent(t *testing.T) {
	for name, c := range map[string]struct {
		check, probe error
		want         standing
	}{
		"ready": {nil, nil, isReadyNow},
		"sick":  {check.ErrUnhealthy, nil, sickRefusing},
		"hung":  {nil, probe.ErrTimeout, standing{state: isFailing, closed: true}},
		"gone":  {nil, probe.ErrRefused, standing{state: isFailing, gone: true, closed: true}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newCheckedHost(t, "imap")
				h.serve("imap")
				h.with(func() { h.results["imap"], h.probeErr = c.check, c.probe })
				h.refuse(false)
				h.becomes("imap", c.want)
				h.restart(func() { h.checks("imap", errHangs) })
				if needsMember := c.want.closed && !c.want.gone; needsMember {
					advance(5 * time.Second) // it must confirm the refusal again
				}
				h.stays("imap", 15*time.Second, c.want)
				h.with(func() { h.results["imap"], h.probeErr = nil, nil })
				h.becomes("imap", isReadyNow)
			})
		})
	}
}

// Releases 0.1.0 and 0.2.0 save no health.
func TestAnUpgradedAgentKeepsAReadyServiceReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.serve("imap")
		h.restart(func() {
			h.checks("imap", errHangs)
			if err := os.Remove(filepath.Join(h.cfg.Dir, monitor.File)); err != nil {
				t.Fatal(err)
			}
		})
		if h.stays("imap", 20*time.Second, isReadyNow); h.driver.callLog() != "start imap" {
			t.Errorf("calls: %s", h.driver.callLog())
		}
	})
}

func TestAStartedServiceIsNotReadyBeforeItsFirstCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.serve("imap")
		h.checks("imap", errHangs)
		h.driver.crash("imap")
		h.becomes("imap", awaitsCheck)
		h.stays("imap", 5*time.Second, awaitsCheck)
		h.restart(func() {})
		h.stays("imap", 5*time.Second, awaitsCheck)
		h.checks("imap", nil)
		h.becomes("imap", isReadyNow)

		// A process that something else has started meanwhile is new too.
		h.restart(func() { h.checks("imap", errHangs); h.driver.pid.Add(1) })
		h.becomes("imap", awaitsCheck)
		h.checks("imap", check.ErrUnhealthy)
		h.becomes("imap", sickAndOpen) // no member confirms it
	})
}

func TestACheckThatNeverPassedKeepsItsClients(t *testing.T) {
	for _, err := range []error{check.ErrUnhealthy, check.ErrLogin, errors.New("no result")} {
		synctest.Test(t, func(t *testing.T) {
			h := newCheckedHost(t, "imap")
			h.checks("imap", err)
			h.serve("imap")
			h.driver.crash("imap")
			advance(6 * time.Second) // members may first refuse it
			h.stays("imap", time.Second, isReadyNow)
			fails := slices.ContainsFunc(h.report("imap").GetNotices(), func(n *v1.Notice) bool { return n.GetCode() == reasons.CheckNeverPassed })
			if fails != errors.Is(err, check.ErrUnhealthy) {
				t.Errorf("%v: the report is %v", err, h.report("imap"))
			}
		})
	}
}

func TestSessionsEndOnlyWhileANewCheckFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.serve("imap")
		left := func() uint32 { return h.driver.state("imap").sessions }
		h.driver.change("imap", func(s *fakeService) { s.sessions = 300 })
		sicken := func() {
			h.checks("imap", check.ErrUnhealthy)
			h.refuse(false)
			h.becomes("imap", sickRefusing)
		}
		// The store returns before the order, and the next check is slow.
		sicken()
		h.checks("imap", errHangs)
		h.refuse(true)
		advance(5 * time.Second)
		h.checks("imap", nil)
		if h.becomes("imap", isReadyNow); left() != 300 {
			t.Fatalf("%d sessions are left without a new check", left())
		}
		// The store returns while sessions end.
		sicken()
		h.refuse(true)
		h.waitFor("sessions end", func() bool { return left() < 250 })
		h.checks("imap", nil)
		before := left()
		h.becomes("imap", isReadyNow)
		if advance(5 * time.Second); left() != before {
			t.Fatalf("%d of %d sessions are left; %v", left(), before, h.report("imap"))
		}
		sicken()
		h.refuse(true)
		if advance(check.DefaultInterval + decide.EndWithin); left() != 0 {
			t.Fatalf("%d sessions are left", left())
		}
	})
}

func TestADrainDoesNotOpenTheGateOfASickService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.serve("imap")
		h.checks("imap", check.ErrUnhealthy)
		h.refuse(false)
		h.becomes("imap", sickRefusing)
		next := set(8, "imap", draining)
		next.Assignments[0].DrainDelay = durationpb.New(time.Hour)
		h.member.with(func() { h.member.refused = nil })
		h.member.sendSet(next)
		h.waitFor("it drains", h.hasState("imap", isDraining))
		h.stays("imap", time.Minute, standing{state: isDraining, sick: true, closed: true})
		h.restart(func() {})
		h.stays("imap", time.Minute, standing{state: isDraining, sick: true, closed: true})

		h.driver.change("imap", func(s *fakeService) { s.sessions = 30 })
		h.refuse(true)
		h.waitFor("its sessions end before drain_timeout", func() bool { return h.driver.state("imap").sessions < 30 })
	})
}

func TestAServiceIsSickWhileADaemonThatItNeedsFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "smtp-inbound", "lmtp", "auth")
		h.cfg.Daemons[0].Needs, h.cfg.Daemons[1].Needs = []string{"lmtp"}, []string{"auth"}
		var refuses error
		h.driver.before = func(context.Context, string, string) (err error) { h.with(func() { err = refuses }); return err }
		for _, name := range []string{"lmtp", "auth"} {
			h.cfg.Drivers[name] = idler{fakeDaemon{h.driver, []string{name}}}
		}
		h.member.sendSet(set(7, "smtp-inbound", serving))
		h.checks("auth", errHangs)
		h.hasCommand("lmtp")
		h.hasCommand("auth")
		h.start()
		h.becomes("smtp-inbound", awaitsCheck)
		h.stays("smtp-inbound", 5*time.Second, awaitsCheck)
		h.checks("auth", nil)
		h.becomes("smtp-inbound", isReadyNow)

		h.checks("auth", check.ErrUnhealthy)
		h.becomes("smtp-inbound", sickAndOpen)
		h.checks("auth", nil)
		h.becomes("smtp-inbound", isReadyNow)

		h.with(func() { refuses = errors.New("error in its config") })
		h.driver.crash("lmtp")
		h.becomes("smtp-inbound", sickAndOpen)
		h.with(func() { refuses = nil })
		h.becomes("smtp-inbound", isReadyNow)
	})
}

// idler is a driver whose daemon runs without a service.
type idler struct{ fakeDaemon }

func (d idler) Set(ctx context.Context, want daemon.Set) error {
	return d.fakeDaemon.Set(ctx, daemon.Set{d.names[0]: want[daemon.Idle]})
}

func (d idler) Observe(ctx context.Context) (daemon.Observation, error) {
	seen, err := d.fakeDaemon.Observe(ctx)
	seen.Services[d.names[0]] = daemon.Service{}
	return seen, err
}

// dying is a driver whose daemon ends just after an observation.
type dying struct {
	fakeDaemon
	at time.Time
}

func (d dying) Ended() <-chan struct{} {
	ended := d.fakeDaemon.Ended()
	if ended != nil && !time.Now().Before(d.at) {
		d.crash("imap")
	}
	return ended
}

func TestADaemonThatDiesAsItsPortClosesIsNotStartedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		r.cfg.Drivers["imap"] = dying{fakeDaemon{r.driver, []string{"imap"}}, time.Now().Add(time.Minute)}
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "imap", serving))
		r.start()
		advance(time.Minute - time.Second/2)
		next := set(8, "imap", draining)
		next.Assignments[0].DrainDelay = durationpb.New(time.Second)
		m.sendSet(next)
		if r.waitFor("it is stopped", r.hasState("imap", isStopped)); r.driver.state("imap").starts != 1 {
			t.Errorf("calls: %s", r.driver.callLog())
		}
	})
}

func TestADaemonThatDiesAfterItsDrainIsNotStartedForAnUnknownQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "smtp-inbound")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(7, "smtp-inbound", serving))
		r.start()
		r.waitFor("it serves", r.hasState("smtp-inbound", isServing))
		m.sendSet(set(8, "smtp-inbound", draining))
		r.waitFor("it is drained", r.hasState("smtp-inbound", isDrained))
		r.driver.crash("smtp-inbound")
		if advance(time.Minute); r.driver.state("smtp-inbound").starts != 1 {
			t.Errorf("calls: %s", r.driver.callLog())
		}
	})
}

func TestANewObserverWaitsForItsCheckAndItsPool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.cfg.Claims.Mode = observes
		h.driver.change("imap", func(s *fakeService) { s.foreign = true })
		h.checks("imap", errHangs)
		next := set(7, "imap", serving)
		next.Observe, next.NeedsPool = true, true
		h.member.sendSet(next)
		h.start()
		h.stays("imap", 5*time.Second, standing{state: isStarting})
		h.checks("imap", nil)
		h.becomes("imap", standing{state: isServing})
		if !h.report("imap").GetUnplaced() {
			t.Errorf("it reports %v", h.report("imap"))
		}
		h.restart(h.member.stop)
		h.stays("imap", time.Minute, standing{state: isServing})
	})
}

func TestSlowChecksAreAdviceAndTheServiceStaysReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newCheckedHost(t, "imap")
		h.serve("imap")
		advised := func() bool {
			return slices.ContainsFunc(h.report("imap").GetNotices(), func(n *v1.Notice) bool { return n.GetCode() == report.WarnSlow && n.GetAdvice() })
		}
		for range 3 * check.DefaultInterval / (12 * time.Second) {
			h.checks("imap", errHangs)
			h.stays("imap", 12*time.Second, isReadyNow)
			h.checks("imap", nil)
			advance(time.Second)
		}
		if !advised() {
			t.Errorf("while the store stalls: %v", h.report("imap"))
		}
		if advance(3 * time.Minute); advised() {
			t.Errorf("after the last stall: %v", h.report("imap"))
		}
	})
}
