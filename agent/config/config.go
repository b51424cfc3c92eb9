// Package config reads, checks and discovers the config of an agent. It derives from it the node's claims,
// and each daemon's driver, change mode and check. It must not know sessions, workers or health. Begin
// reading at Load.
package config

import (
	"cmp"
	"time"

	"roster/agent/daemon"
	"roster/client/identity"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Config has the fields of agent.Config that a file sets, and the one that replaces drivers.
type Config struct {
	Node, Dir, FreezeFile     string
	Members, NeverStop, Fence []string
	TLS                       identity.Files
	Claims                    *v1.NodeClaims
	Daemons                   []*filev1.DaemonConfig
	Balancer                  *filev1.BalancerConfig
	ProbeInterval, Heartbeat  time.Duration
	Peers                     Peers

	Drivers map[string]daemon.Driver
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
