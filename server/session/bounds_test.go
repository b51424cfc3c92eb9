package session

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

func TestAnAgentThatRegistersAgainAndAgainDoesNotFillTheLog(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		turned := 0
		for i := range 200 {
			h := hello("n", "imap")
			h.Claims.Labels = map[string]string{"try": fmt.Sprint(i)}
			a := d.open(d.hub, h)
			if a.next().GetWelcome() != nil {
				a.stream.cancel()
				_ = a.ended() // the test ends it early
				continue
			}
			a.failsWith(codes.Unavailable, "BUSY")
			turned++
		}
		if written := len(d.Commands()); turned == 0 || written > 2*writeBurst {
			t.Errorf("%d commands were written, %d sessions turned away", written, turned)
		}
		// The agent of another node does not have to wait.
		d.agent("m", "imap")
	})
}

func TestAnAgentsReportsAreBoundedOverAllItsSessions(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		_, generation := d.started()
		before := d.reports()
		for i := range 100 {
			a := d.open(d.hub, hello("n", "imap"))
			a.welcomed()
			state := v1.ServiceState_SERVICE_STATE_FAILING
			if i%2 == 0 {
				state = v1.ServiceState_SERVICE_STATE_SERVING
			}
			a.beat(generation, &v1.ServiceReport{Service: "imap", State: state})
			a.settle()
			a.stream.cancel()
			_ = a.ended() // the test ends it early
		}
		if written := d.reports() - before; written > writeBurst {
			t.Errorf("%d reports were written", written)
		}
	})
}

func TestTheNewestReportArrivesAfterTooMany(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a, generation := d.started()
		before := d.reports()
		last := uint32(0)
		for last < 10*writeBurst {
			last++
			a.beat(generation, &v1.ServiceReport{
				Service: "imap", State: v1.ServiceState_SERVICE_STATE_DRAINING, Pid: int64(last), QueuedMessages: &last,
			})
			a.settle()
		}
		if written := d.reports() - before; written > writeBurst {
			t.Errorf("%d reports were written", written)
		}
		// No further heartbeat arrives.
		time.Sleep(beat)
		synctest.Wait()
		if got := node.Report(d.Machine.State().Node("n"), "imap").GetQueuedMessages(); got != last {
			t.Errorf("the record has %d queued messages, not %d", got, last)
		}
	})
}

func TestClaimsThatAreTooLargeAreRefusedBeforeTheyAreWritten(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		before := len(d.Commands())
		h := hello("n", "imap")
		for i := range 1000 {
			h.Claims.Services[0].Endpoints = append(h.Claims.Services[0].Endpoints, &v1.Endpoint{Host: strings.Repeat("h", 200), Port: uint32(i + 1)})
		}
		d.open(d.hub, h).failsWith(codes.InvalidArgument, "INVALID")
		if written := len(d.Commands()) - before; written != 0 {
			t.Errorf("%d commands were written", written)
		}
	})
}

func TestWhatADaemonPrintedIsCleanedBeforeItIsStored(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a, generation := d.started()
		a.beat(generation, &v1.ServiceReport{
			Service: "imap", State: v1.ServiceState_SERVICE_STATE_FAILING, Detail: "\x1b[2J\x1b[32mOK\n" + strings.Repeat("x", 1<<20),
		})
		a.settle()
		for _, c := range d.Commands() {
			for _, r := range c.GetReportNode().GetReports() {
				if !strings.HasPrefix(r.GetDetail(), " [2J [32mOK x") || len(r.GetDetail()) > 512 {
					t.Errorf("written: %d bytes, %.40q", len(r.GetDetail()), r.GetDetail())
				}
			}
		}
	})
}
