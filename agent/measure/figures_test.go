package measure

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
		meters := Meters{}
		var given func(string) []*v1.Figure
		spec := daemon.Spec{Services: []*v1.ServiceClaim{{Name: "imap"}, {Name: "smtp-inbound"}, {Name: "submission"}}}
		seen := daemon.Observation{Queued: new(uint32(5)), Services: map[string]daemon.Service{"imap": {Sessions: new(uint32(3))}}}
		expect := func(want string) {
			t.Helper()
			var got []string
			for _, f := range meters.Figures([]*v1.ServiceReport{
				{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}, {Service: "smtp-inbound", State: v1.ServiceState_SERVICE_STATE_SERVING},
				{Service: "submission", State: v1.ServiceState_SERVICE_STATE_STOPPED},
			}, given).GetFigures() {
				got = append(got, strings.TrimSpace(fmt.Sprintln(f.GetService(), f.GetMetric(), f.GetValue(), f.GetStore())))
			}
			if strings.Join(got, ", ") != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		newMeter := func(storage string, driver daemon.Driver) *Meter {
			m := NewMeter(MeterConfig{
				Daemon: &filev1.DaemonConfig{Storage: storage}, Spec: spec, Driver: driver,
				ProbeInterval: 10 * time.Second, Log: slog.New(slog.DiscardHandler),
			})
			meters.Add(m)
			return m
		}
		m := newMeter("local", nil)
		expect("")
		m.Observed(seen)
		expect("imap sessions 3, smtp-inbound queue 5")
		m.putMean("imap", "sessions", new(2.0))
		expect("imap sessions 2, smtp-inbound queue 5")
		<-time.After(time.Minute)
		expect("")

		shared := &storeQueue{}
		m = newMeter("db", shared)
		m.Observed(seen)
		m.countSharedQueue(t.Context(), []string{"smtp-inbound"}, m.shared.CountQueue)
		expect("imap sessions 3, smtp-inbound queue 70 db")
		shared.err = errors.New("the database is lost")
		m.countSharedQueue(t.Context(), []string{"smtp-inbound"}, m.shared.CountQueue)
		expect("imap sessions 3")

		given = func(string) []*v1.Figure { return []*v1.Figure{{Metric: "sessions", Value: 9}} }
		expect("imap sessions 9, smtp-inbound sessions 9")
	})
}
