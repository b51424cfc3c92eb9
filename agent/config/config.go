// Package config reads, checks and discovers the config of an agent. It derives from it the node's claims,
// and each daemon's driver, change mode and check. It must not know sessions, workers or health. Begin
// reading at Load.
package config

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"time"

	"roster/agent/daemon"
	"roster/client/identity"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Config describes one agent, its node, and the daemons that the node can run.
type Config struct {
	// Node is the node's id. Required.
	Node string
	// Dir is the agent's data folder. It has the instance id, the cached set
	// and the drivers' records. Required; it is created if it does not exist.
	Dir string
	// Members are the API addresses, as host:port, of one or more members.
	// Required.
	Members []string
	// TLS names the files of this agent's certificate. The certificate must have the role
	// agent, and the node's id as its name. Without TLS, the agent connects only to
	// loopback addresses.
	TLS identity.Files
	// Claims are the node's region, zone, labels, capacity and mode. If the
	// mode is unspecified, the agent acts. Services are derived from Daemons.
	Claims *v1.NodeClaims
	// Daemons are the daemons that the node can run, as in the config file.
	Daemons []*filev1.DaemonConfig
	// Deliveries has the store into which an MTA delivers on this host, by the daemon's name. Loading a
	// file fills it from the MTA's settings.
	Deliveries map[string]string
	// NeverStop names services that are never drained or stopped.
	NeverStop []string
	// FreezeFile is a path. While this file exists, the agent changes nothing.
	// Default: the file freeze in Dir.
	FreezeFile string
	// ProbeInterval is the pause between probes of a service that serves.
	// Default 10s.
	ProbeInterval time.Duration
	// Heartbeat overrides the interval that members ask for. 0 means no
	// override.
	Heartbeat time.Duration
	// Balancer opens a port for the health checks of load balancers. Default: UsualBalancerPort, once a host has
	// joined as a balancer.
	Balancer *filev1.BalancerConfig
	// Fence is the command that powers another host off. {node} stands for its node. Default: none.
	Fence []string
	// File is what this config was read from. It is set only in a process that reads the file again at a SIGHUP.
	// Without it, the agent opens no ports for the PROXY header.
	File *File
	// Version is the agent's version. It is only displayed.
	Version string
	// Logger is where the agent logs. Default: slog.Default.
	Logger *slog.Logger
	// OnLinkState learns whether the agent reaches its cluster, after each answer of a member and after
	// each failure. The state is one line for people; compare it only with agent.LinkReported. The calls do
	// not overlap. It may be nil.
	OnLinkState func(state string)

	// Drivers replaces the agent's own drivers, by daemon name. The agent
	// closes them when Run ends.
	Drivers map[string]daemon.Driver
	// Probe tests one endpoint. Default: a probe.Prober.
	Probe func(context.Context, *v1.Endpoint) error
	// Figures returns figures of a service that serves. They replace measured figures with
	// the same metric. The agent sets their service. It may be nil.
	Figures func(service string) []*v1.Figure
	// Dial connects to a member. Default: TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Host is nil in production.
	Host *SimulatedHost

	// Peers has the keys about other hosts.
	Peers Peers
}

// SimulatedHost replaces the kernel in tests where agents run in virtual time. With it, only
// drivers end sessions.
type SimulatedHost struct {
	BootID string
	// Members are the API addresses of the members on the host, sorted.
	Members []string
	// ShutsDown reports whether the host shuts down. It may be nil.
	ShutsDown func() bool
	// Listen opens the port for load balancers.
	Listen func(address string) (net.Listener, error)
	// TestPort tests the port of another node.
	TestPort func(context.Context, *v1.Endpoint) error
	// Checks replaces the checks that drivers provide, by daemon name. See check.Config.Func.
	// With an entry "NAME/idle", the check counts as a command. That entry runs while the daemon is stopped.
	Checks map[string]func(context.Context) error
}

// NameOf returns the daemon's name: the configured one, or else its preset, its
// driver, or its only service.
func NameOf(d *filev1.DaemonConfig) string {
	name := cmp.Or(d.GetName(), d.GetPreset(), d.GetDriver())
	if name == "" && len(d.GetServices()) == 1 {
		name = d.GetServices()[0].GetName()
	}
	return name
}
