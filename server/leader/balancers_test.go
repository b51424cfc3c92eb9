package leader

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"roster/fsm"
	"roster/integration/rig/fixture"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestTheLeaderTriesABalancerOnlyWhileItsRendererIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, renderers := fixture.New(t), new(Renderers)
		var dials atomic.Int32
		var isOff atomic.Bool
		dial := func(_ context.Context, address string) (net.Conn, error) {
			if dials.Add(1); isOff.Load() || address == "10.0.0.8:25" { // a firewall closes that port for members
				return nil, errors.New("no route")
			}
			conn, _ := net.Pipe()
			return conn, nil
		}
		go func() {
			_ = New(Config{Machine: log.Machine, Proposer: log}).TestBalancers(t.Context(), renderers, dial)
		}()

		open := func(port uint32) *v1.BalancerPort {
			return &v1.BalancerPort{Service: "imap", Host: "10.0.0.8", Port: port, State: v1.PortState_PORT_STATE_OPEN}
		}
		command, written := fsm.Command(&storev1.ReportRenderer{Name: "lb", Ports: []*v1.BalancerPort{open(25), open(143)}}), 0
		report := func() {
			env := &storev1.Envelope{Caller: "lb", Command: command}
			if !renderers.Repeats(log.Machine.State(), env, time.Now()) {
				_, _ = log.Propose(t.Context(), "lb", "", command) // the state shows the result
				written++
			}
		}
		expect := func(want v1.PortState) {
			t.Helper()
			if got := log.Machine.State().Renderers()[0].GetTested(); got != want {
				t.Fatalf("the test says %v, want %v", got, want)
			}
		}
		for range 45 {
			report()
			time.Sleep(RendererInterval)
		}
		if written != 2 || dials.Load() != 0 {
			t.Fatalf("in 90 s, %d reports were written, and %d ports tried", written, dials.Load())
		}
		time.Sleep(30 * time.Second)
		if expect(v1.PortState_PORT_STATE_OPEN); dials.Load() != 2 {
			t.Errorf("%d connections were tried", dials.Load())
		}
		report()
		expect(v1.PortState_PORT_STATE_UNSPECIFIED)
		isOff.Store(true)
		time.Sleep(8 * time.Second)
		expect(v1.PortState_PORT_STATE_UNREACHED)
	})
}
