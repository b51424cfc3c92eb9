package agent

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/daemon"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// storeQueue is a driver with a queue in a shared store.
type storeQueue struct {
	daemon.Driver
	err error
}

func (*storeQueue) SharesQueue() bool                            { return true }
func (q *storeQueue) CountQueue(context.Context) (uint32, error) { return 70, q.err }

func TestAFigureIsKnownOrLeftOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &Agent{log: slog.New(slog.DiscardHandler), meters: map[string]*meter{}, cfg: Config{ProbeInterval: DefaultProbeInterval}}
		spec := daemon.Spec{Services: []*v1.ServiceClaim{{Name: "imap"}, {Name: "smtp-inbound"}, {Name: "submission"}}}
		seen := daemon.Observation{Queued: new(uint32(5)), Services: map[string]daemon.Service{"imap": {Sessions: new(uint32(3))}}}
		expect := func(want string) {
			t.Helper()
			var got []string
			for _, f := range a.figures([]*v1.ServiceReport{
				{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}, {Service: "smtp-inbound", State: v1.ServiceState_SERVICE_STATE_SERVING},
				{Service: "submission", State: v1.ServiceState_SERVICE_STATE_STOPPED},
			}).GetFigures() {
				got = append(got, strings.TrimSpace(fmt.Sprintln(f.GetService(), f.GetMetric(), f.GetValue(), f.GetStore())))
			}
			if strings.Join(got, ", ") != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		m := a.newMeter(&filev1.DaemonConfig{Storage: "local"}, spec, nil)
		expect("")
		m.observed(seen)
		expect("imap sessions 3, smtp-inbound queue 5")
		m.putMean("imap", "sessions", new(2.0))
		expect("imap sessions 2, smtp-inbound queue 5")
		<-time.After(time.Minute)
		expect("")

		shared := &storeQueue{}
		m = a.newMeter(&filev1.DaemonConfig{Storage: "db"}, spec, shared)
		m.observed(seen)
		m.countSharedQueue(t.Context(), []string{"smtp-inbound"}, m.shared.CountQueue)
		expect("imap sessions 3, smtp-inbound queue 70 db")
		shared.err = errors.New("the database is lost")
		m.countSharedQueue(t.Context(), []string{"smtp-inbound"}, m.shared.CountQueue)
		expect("imap sessions 3")

		a.cfg.Figures = func(string) []*v1.Figure { return []*v1.Figure{{Metric: "sessions", Value: 9}} }
		expect("imap sessions 9, smtp-inbound sessions 9")
	})
}
