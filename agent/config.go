package agent

import (
	"net"
	"time"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/health/witness"
	"roster/agent/host/procfs"
	"roster/agent/link"
	"roster/agent/mailserver"
	"roster/agent/mailserver/known"
	"roster/agent/mailserver/simulated"
	filev1 "roster/proto/roster/file/v1"
)

// DefaultProbeInterval is the pause between probes of a service that is stopped, or whose
// probe has no clear result. A service that answers is probed twice as often.
const DefaultProbeInterval = 10 * time.Second

// LinkReported is the state of an agent whose reports reach a leader. See Config.OnLinkState.
const LinkReported = link.Reported

// Config describes one agent, its node, and the daemons that the node can run.
type Config = config.Config

// SimulatedHost replaces the kernel in tests where agents run in virtual time.
type SimulatedHost = config.SimulatedHost

// serverOf returns the mail server of a daemon. driver is the one inside any gate.
func serverOf(c Config, d *filev1.DaemonConfig, spec daemon.Spec, driver daemon.Driver) mailserver.Server {
	of := mailserver.Daemon{Config: d, Spec: spec, Driver: driver, KeepsUsers: config.KeepsUsers(c, d)}
	if c.Host != nil {
		return append(simulated.Server(of, c.Host.Checks), known.Server(of)...)
	}
	return known.Server(of)
}

// bootID returns the id of the present boot of the host.
func bootID(c Config) string {
	if c.Host != nil {
		return c.Host.BootID
	}
	return procfs.BootID()
}

// testPort returns the function that tests a port of another node.
func testPort(c Config) witness.Test {
	if c.Host != nil {
		return c.Host.TestPort
	}
	return witness.Probe()
}

// listen opens a port on the host.
func listen(c Config, address string) (net.Listener, error) {
	if c.Host != nil {
		return c.Host.Listen(address)
	}
	return net.Listen("tcp", address)
}
