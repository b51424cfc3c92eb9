package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	"roster/client/identity"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
	"roster/server/raftnode"
	"roster/server/session"
)

// Config is a member's configuration.
type Config struct {
	// Dir is the data folder, made by `roster init` or `roster join`. Required.
	Dir string
	// TLS names the member's certificate files. Without them, the member accepts only
	// loopback addresses.
	TLS identity.Files
	// RaftListen and Listen are the addresses to listen on, host:port. If one is empty,
	// the member uses the address in the data folder.
	RaftListen string
	Listen     string
	// RaftAddress and Address are new addresses for the member, host:port. If one is
	// empty, the member keeps its old address.
	RaftAddress string
	Address     string
	// HTTPListen is the address of the HTTP port, host:port. If it is empty, the member
	// has only the HTTP port that it has inherited; see package ports.
	HTTPListen string
	// DNS describes the DNS port. If it is zero, the member has only the one that it has inherited.
	DNS DNSConfig
	// Heartbeat is how often agents report. Default 2 s.
	Heartbeat time.Duration
	// Profile and RoundTripMS override the timing that `roster init` chose for the group.
	Profile     v1.TimingProfile
	RoundTripMS uint32
	// Timings override the policy of the topology. They are for roster dev.
	Timings leader.Timings
	// Quiet is how long the first placement waits after the last node has registered. If
	// it is 0, the default applies. It is for roster dev.
	Quiet time.Duration
	// Dev is set by roster dev, which has no hosts and no units. Status then advises its commands.
	Dev bool
	// Version is the software version that this member reports to the others.
	Version string
	// MaxSchema is the newest schema that this member lets the cluster use. If it is 0, that
	// is the newest one that it reads.
	MaxSchema uint32
	Logger    *slog.Logger

	// Clock is the wall clock. Tests replace it to let it jump. Nil: time.Now.
	Clock func() time.Time
	// Network is zero in production.
	Network Network
}

// Network replaces TCP in tests where members run in virtual time, since real sockets
// would stop the clock. A nil field means TCP.
type Network struct {
	// Raft connects the members.
	Raft *raftnode.Memory
	// Listen and Dial connect members, agents and clients. They also open the DNS port, which
	// then has no UDP, and test the ports of nodes.
	Listen func(address string) (net.Listener, error)
	Dial   func(ctx context.Context, address string) (net.Conn, error)
	// Users names the callers by their IP addresses, since they have no certificates.
	Users map[string]string
}

// Validate reports every fault at once.
func (c Config) Validate() error {
	var faults []error
	if c.Dir == "" {
		faults = append(faults, errors.New("data folder is missing: name the one that `roster init` or `roster join` made (--data DIR)"))
	}
	if files := []string{c.TLS.CA, c.TLS.Cert, c.TLS.Key}; cmp.Or(files...) != "" && slices.Contains(files, "") {
		faults = append(faults, errors.New("certificates are incomplete: name all of --ca, --cert and --key, or none on loopback"))
	}
	if c.Heartbeat < 0 || c.Timings.DownAfter < 0 || c.Timings.ReplaceAfter < 0 || c.Timings.ReturnAfter < 0 {
		faults = append(faults, errors.New("heartbeat, down_after, replace_after and return_after must not be negative"))
	}
	heartbeat := cmp.Or(c.Heartbeat, session.DefaultHeartbeat)
	if c.Timings.DownAfter != 0 && c.Timings.DownAfter < 3*heartbeat {
		faults = append(faults, fmt.Errorf("down_after is %s: at least three heartbeats of %s", c.Timings.DownAfter, heartbeat))
	}
	return errors.Join(append(faults, c.DNS.Validate())...)
}

func (c Config) secure() bool { return c.TLS.CA != "" }
