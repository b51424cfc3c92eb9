package agent

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	"roster/agent/health/probe"
	"roster/agent/health/report"
	"roster/agent/worker"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestAProbeWithoutAResultMakesHealthUnknown(t *testing.T) {
	wrongTLS := &probe.TLSError{Right: v1.Tls_TLS_IMPLICIT}
	for name, c := range map[string]struct {
		ports   [2]error
		state   v1.ServiceState
		unknown bool
	}{
		"ban":                          {[2]error{probe.ErrClosed, probe.ErrClosed}, isServing, true},
		"wrong setting":                {[2]error{nil, wrongTLS}, isServing, true},
		"all ports are for a balancer": {[2]error{probe.ErrDistrusted, probe.ErrDistrusted}, isServing, true},
		"one port no longer trusts it": {[2]error{probe.ErrDistrusted, nil}, isServing, true},
		"all ports refuse":             {[2]error{probe.ErrRefused, probe.ErrRefused}, v1.ServiceState_SERVICE_STATE_FAILING, false},
		"the first port refuses":       {[2]error{probe.ErrRefused, nil}, v1.ServiceState_SERVICE_STATE_FAILING, false},
		"another port fails":           {[2]error{wrongTLS, probe.ErrRefused}, v1.ServiceState_SERVICE_STATE_FAILING, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newFixture(t, "imap")
				r.cfg.Daemons[0].Services[0].Endpoints = []*filev1.EndpointConfig{{Host: "127.0.0.1", Port: 1}, {Host: "127.0.0.1", Port: 2}}
				var broken atomic.Bool
				r.cfg.Probe = func(_ context.Context, e *v1.Endpoint) error {
					if broken.Load() {
						return c.ports[e.GetPort()-1]
					}
					return nil
				}
				r.net.member(t, "127.0.0.1:1").sendSet(set(1, "imap", serving))
				r.start()
				r.waitFor("it serves", r.hasState("imap", isServing))
				broken.Store(true)
				advance(time.Minute)
				got := r.report("imap")
				unknown := slices.ContainsFunc(got.GetNotices(), func(n *v1.Notice) bool { return n.GetUnknown() == v1.Observed_OBSERVED_HEALTH })
				if got.GetState() != c.state || unknown != c.unknown || got.GetGone() != (name == "all ports refuse") {
					t.Errorf("reported %v", got)
				}
				broken.Store(false)
				r.waitFor("the notice ends", func() bool { return len(r.report("imap").GetNotices()) == 0 })
			})
		})
	}
}

// unstartable is a driver that starts nothing while broken is true.
type unstartable struct {
	daemon.Driver
	broken *atomic.Bool
}

func (d unstartable) Set(ctx context.Context, want daemon.Set) error {
	if d.broken.Load() {
		return errors.New("its config is wrong")
	}
	return d.Driver.Set(ctx, want)
}

func TestAKeptDaemonThatDoesNotStartIsAWarning(t *testing.T) {
	for _, needed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r, running := idleFixture(t)
			if r.cfg.Daemons[1].KeepRunning = new(!needed); needed {
				r.cfg.Daemons[0].Needs = []string{"b"}
			}
			var broken atomic.Bool
			broken.Store(true)
			r.cfg.Drivers["b"] = unstartable{r.cfg.Drivers["b"], &broken}
			r.net.member(t, "127.0.0.1:1").sendSet(set(1, "a", serving))
			r.start()
			warns := func() bool {
				return slices.ContainsFunc(r.report("b").GetNotices(), func(n *v1.Notice) bool { return n.GetCode() == worker.WarnNotKept })
			}
			r.waitFor("it warns", warns)
			for range 300 {
				if advance(time.Second); !warns() {
					t.Fatalf("the warning ended: %v", r.report("b"))
				}
			}
			broken.Store(false)
			r.waitFor("it runs", func() bool { return running() == "ab" && !warns() })
		})
	}
}

// keepsBans is the driver of a daemon such as Stalwart.
type keepsBans struct{ daemon.Driver }

func (keepsBans) Software() daemon.Software { return daemon.Software{KeepsBans: true} }

func TestABanIsNotSuspectedDuringASlowStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		name := r.cfg.Daemons[0].GetName()
		r.cfg.Drivers[name] = keepsBans{r.cfg.Drivers[name]}
		r.cfg.Probe = func(ctx context.Context, e *v1.Endpoint) error {
			if err := r.driver.probe(ctx, e); err != nil {
				return err
			}
			return probe.ErrClosed
		}
		r.net.member(t, "127.0.0.1:1").sendSet(set(1, "imap", serving))
		r.start()
		for _, starts := range []bool{true, false} {
			advance(45 * time.Second)
			got := r.report("imap").GetNotices()
			if len(got) != 1 || got[0].GetUnknown() != v1.Observed_OBSERVED_HEALTH || (got[0].GetCode() == report.MayStillStart) != starts {
				t.Errorf("it may still start: %v; the notices are %v", starts, got)
			}
		}
	})
}
