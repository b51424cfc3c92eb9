package dev

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	v1 "roster/proto/roster/v1"
	"roster/server"
	"roster/server/leader"
)

// Options has the options of `roster dev`.
type Options struct {
	// Members is the number of cluster members.
	Members int
	// Nodes are the nodes, with regions and zones.
	Nodes []*v1.Node
	// Daemon is Separate (one daemon for each service) or Shared (one daemon
	// for all services of a node). Default Separate.
	Daemon string
	// ChangeMode is the change mode of a shared daemon: live, overlap or
	// restart. Default restart.
	ChangeMode string
	// StartDelay is how long a server takes to start, like a real daemon. 0
	// means no delay.
	StartDelay time.Duration
	// Version is the version that members and agents report.
	Version string
	// DNS describes the DNS port of the first member.
	DNS server.DNSConfig
	// Dir is the folder for the data of members and agents.
	Dir    string
	Logger *slog.Logger
}

// Values of Options.Daemon.
const (
	Separate = "separate"
	Shared   = "shared"
)

// changeModes are the change modes that the small servers can simulate.
var changeModes = map[string]v1.ChangeMode{
	"":        v1.ChangeMode_CHANGE_MODE_RESTART,
	"live":    v1.ChangeMode_CHANGE_MODE_LIVE,
	"overlap": v1.ChangeMode_CHANGE_MODE_OVERLAP,
	"restart": v1.ChangeMode_CHANGE_MODE_RESTART,
}

// These timings replace those of the topology, so that a user can watch a
// failure without waiting long.
const (
	Heartbeat = 500 * time.Millisecond
	// Quiet is short, because the topology is applied only after all nodes have
	// registered.
	Quiet = 100 * time.Millisecond
)

// Timings replaces the timings in the topology's policy.
var Timings = leader.Timings{DownAfter: 2 * time.Second, ReplaceAfter: 15 * time.Second, ReturnAfter: 5 * time.Second}

// Limits of one process and one screen.
const (
	maxMembers = 7
	maxNodes   = 200
)

// Validate returns all mistakes at once.
func (o Options) Validate() error {
	var faults []error
	if o.Members < 1 || o.Members > maxMembers {
		faults = append(faults, fmt.Errorf("--members is %d: 1 to %d, and 3 or 5 to survive losses", o.Members, maxMembers))
	}
	if len(o.Nodes) < 1 || len(o.Nodes) > maxNodes {
		faults = append(faults, fmt.Errorf("--nodes asks for %d nodes: 1 to %d", len(o.Nodes), maxNodes))
	}
	if o.Daemon != "" && o.Daemon != Separate && o.Daemon != Shared {
		faults = append(faults, fmt.Errorf("--daemon is %s: %s or %s", o.Daemon, Separate, Shared))
	}
	if _, ok := changeModes[o.ChangeMode]; !ok {
		faults = append(faults, fmt.Errorf("--change-mode is %s: live, overlap or restart", o.ChangeMode))
	}
	if o.StartDelay < 0 {
		faults = append(faults, fmt.Errorf("--start-delay is %s: it must not be negative", o.StartDelay))
	}
	return errors.Join(append(faults, o.DNS.Validate())...)
}
