// Package conformance tests that a driver fulfils the contract of package
// daemon, for a daemon with one service and for one with several. It owns the
// test cases, and a small mail server for drivers that run processes. It must
// not know how any driver works. Begin reading at Run.
package conformance

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"

	"roster/agent/daemon"
	"roster/internal/thishost"
	v1 "roster/proto/roster/v1"
)

// Subject is one driver under test.
type Subject struct {
	// Open returns a driver for the spec. After that driver was closed, the
	// next call returns a new one with the same folder. Required.
	Open func(t *testing.T) daemon.Driver
	// Mode is how the daemon changes its services. Required.
	Mode v1.ChangeMode
	// Outlives is true if the daemon keeps running after Close.
	Outlives bool
	// ByHand starts the daemon with all services but without the driver, so
	// that the driver can take it over. It must stop the daemon at the end of
	// the test. Nil means that the driver cannot take over daemons.
	ByHand func(t *testing.T)
	// Variant is passed to the open function of Agent, which opens the same driver in a
	// child process. If Variant is empty, the test that kills this process is skipped.
	Variant string
	// Dial connects to the services like a client. Default: a connection from
	// this host.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

type testCase struct {
	name string
	run  func(*fixture)
}

// forEach has the tests for every daemon. forSeveral has those for a daemon
// with several services.
var (
	forEach = []testCase{
		{"what was never started does not run", neverStarted},
		{"set starts the daemon", setStarts},
		{"the same set again changes nothing", setAgain},
		{"sessions are counted over all ports of a service", countsSessions},
		{"a closed service spares its sessions", closedKeepsSessions},
		{"an absent daemon is stopped and can be started again", absentStops},
		{"an idle daemon runs without a service, and serves again", idleRuns},
		{"a port that another program has is left alone", portTaken},
		{"a service that the daemon does not have is refused", unknownService},
		{"the end of the daemon is told", endIsReported},
		{"a daemon that was killed is started again", killed},
		{"a closed driver refuses", closedRefuses},
		{"a driver over the same folder goes on with what runs", survivesReopen},
		{"a set that is interrupted leaves one daemon and the right set", interrupted},
		{"an agent that is killed leaves one daemon and the right set", agentKilled},
		{"what runs already is seen and left alone", foreignIsLeftAlone},
		{"set takes over what runs already and starts nothing", takesOver},
		{"a daemon is taken over as it is, and stopped then", takesOverAsItIs},
	}
	forSeveral = []testCase{
		{"one service changes and the others serve on", oneChanges},
		{"a daemon begins with a part of its services", startsWithPart},
	}
)

// Run runs all tests. The factory gets the spec of a daemon whose services have
// free loopback ports. It returns a new Subject for each test. The service imap
// has two endpoints and an IMAP greeting; smtp-inbound has an SMTP greeting.
func Run(t *testing.T, factory func(t *testing.T, spec daemon.Spec) Subject) {
	t.Run("one service", func(t *testing.T) { run(t, forEach, factory, "imap") })
	t.Run("several services", func(t *testing.T) {
		run(t, append(forSeveral, forEach...), factory, "imap", "smtp-inbound")
	})
}

func run(t *testing.T, claims []testCase, factory func(*testing.T, daemon.Spec) Subject, services ...string) {
	for _, c := range claims {
		t.Run(c.name, func(t *testing.T) {
			spec := Spec(t, services...)
			tr := &fixture{T: t, Subject: factory(t, spec), spec: spec}
			tr.driver = tr.Open(t)
			t.Cleanup(func() {
				if err := tr.driver.Set(context.Background(), daemon.Set{}); err != nil && !errors.Is(err, daemon.ErrClosed) {
					t.Errorf("clean up: %v", err)
				}
				if err := tr.driver.Close(); err != nil {
					t.Errorf("close: %v", err)
				}
			})
			c.run(tr)
		})
	}
}

// Spec returns the spec of a daemon whose services have free loopback ports.
// imap has two of them.
func Spec(t *testing.T, services ...string) daemon.Spec {
	t.Helper()
	dir := t.TempDir()
	spec := daemon.Spec{Name: "mail", Dir: dir, Owner: fmt.Sprintf("test%x", dir)}
	for _, name := range services {
		n := 1
		if name == "imap" {
			n = 2
		}
		s := &v1.ServiceClaim{Name: name}
		for range n {
			port, err := thishost.ReservePorts(1)
			if err != nil {
				t.Fatal(err)
			}
			s.Endpoints = append(s.Endpoints, &v1.Endpoint{Service: name, Host: "127.0.0.1", Port: uint32(port)})
		}
		spec.Services = append(spec.Services, s)
	}
	return spec
}
