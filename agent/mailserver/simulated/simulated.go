// Package simulated is the home of the mail server in tests where agents run in virtual time. The
// test's driver does the work. The package must not start a process or ask the kernel.
package simulated

import (
	"context"
	"time"

	"roster/agent/health/check"
	"roster/agent/mailserver"
	"roster/agent/mailserver/postfix/handover"
	"roster/agent/watch/queue"
	"roster/agent/watch/queue/mailflow"
	"roster/agent/watch/users"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// Server returns the server of a daemon on a simulated host. checks are those of agent.SimulatedHost.
func Server(d mailserver.Daemon, checks map[string]func(context.Context) error) mailserver.Server {
	all := mailserver.Server{server{check: checks[d.Spec.Name], idle: checks[d.Spec.Name+"/idle"]}}
	if driver, has := d.Driver.(queueDriver); has {
		all = append(all, withQueue{driver})
	}
	if driver, has := d.Driver.(userDriver); has {
		all = append(all, withUsers{driver, d.Spec.Dir})
	}
	if driver, has := d.Driver.(hearingDriver); has {
		all = append(all, newWithHearing(driver, d.Spec.Node))
	}
	if driver, has := d.Driver.(sessionDriver); has {
		all = append(all, withSessions{driver})
	}
	if driver, has := d.Driver.(mailserver.Starter); has {
		all = append(all, withStart{driver})
	}
	return all
}

// withStart hides the other methods of the driver.
type withStart struct{ mailserver.Starter }

// server has the checks, and sessions that only its driver knows.
type server struct{ check, idle func(context.Context) error }

func (s server) HealthCheck() check.Config {
	return check.Config{Func: s.check, Interval: 2 * time.Second, StallAfter: check.QuickStall}
}

func (s server) IdleCheck() func(context.Context) error { return s.idle }

func (server) Endpoints([]*v1.ServiceClaim, int, int64) []*v1.Endpoint { return nil }
func (server) Remote(_ []*v1.Endpoint, reported int) (int, error)      { return reported, nil }
func (server) Mute([]*v1.Endpoint, time.Duration) bool                 { return true }
func (server) CanReset() bool                                          { return false }

// queueDriver also says which mail has left, and which waits.
type queueDriver interface {
	handover.Simulation
	Deliveries() mailflow.Deliveries
}

// withQueue runs the real handover against the driver.
type withQueue struct{ driver queueDriver }

func (s withQueue) Queue(c queue.Config) queue.Config {
	c.Sampler = s
	return handover.Simulate(s.driver, c)
}

func (s withQueue) Sample(context.Context) (mailflow.Deliveries, error) {
	return s.driver.Deliveries(), nil
}

func (withQueue) StopSampling() {}

// userDriver also simulates the command `fence`.
type userDriver interface {
	usergroup.Server
	Fence(ctx context.Context, node string) error
	// FenceKeys returns `fence_test` and `fence_timeout`. Both may be zero.
	FenceKeys() (test func(ctx context.Context, node string) error, timeout time.Duration)
}

type withUsers struct {
	driver userDriver
	dir    string
}

func (s withUsers) Users(c users.Config) users.Config {
	c.Server, c.Fence, c.RunDir = s.driver, s.driver.Fence, s.dir
	c.TestFence, c.FenceTimeout = s.driver.FenceKeys()
	return c
}
