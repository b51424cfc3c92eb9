package raftnode

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"roster/fsm"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// Config configures a Node.
type Config struct {
	// Dir is the data directory that Init, PrepareJoin or Restore created.
	Dir string
	// Identity is the identity that Load returned for Dir.
	Identity Identity
	// Machine is the state machine. Only the Node may apply entries to it or restore
	// it.
	Machine *fsm.Machine
	// Logger receives the messages of this package and of raft. Nil: nothing is
	// logged.
	Logger *slog.Logger

	// Listener is the listener of the Raft port. Nil: the member listens on Bind.
	Listener net.Listener
	// Bind is the host:port to listen on. Empty: Identity.RaftAddress.
	Bind string
	// ServerTLS is for accepted connections, ClientTLS for dialled ones. If both are
	// nil, connections are not encrypted, and only loopback addresses are allowed.
	ServerTLS, ClientTLS *tls.Config
	// VerifyPeer returns an error if the peer of a connection is not a member of this
	// cluster. It is called after the TLS handshake, for accepted and for dialled
	// connections. It is required if TLS is configured.
	VerifyPeer func(tls.ConnectionState) error
	// ResolvePeer returns the newest Raft address of a member. If it returns an empty
	// string, the address in the Raft configuration is used. It is called on each dial
	// and must not block.
	ResolvePeer func(id string) string
	// Unreached reports whether most other members cannot reach this member. It must not
	// block. Nil: this member counts as reachable.
	Unreached func() bool

	// Profile and RoundTripMS determine the timeouts of the group. Unspecified: the
	// values in Identity.
	Profile     v1.TimingProfile
	RoundTripMS uint32
	// Version is the version of this program, for the member's record.
	Version string
	// MaxSchema is the newest schema that this member lets the cluster use. Zero: the newest
	// one that it reads.
	MaxSchema uint32
	// Now returns the time for proposals. Nil: time.Now.
	Now func() time.Time

	// DiskBound is how long a write to the disk may take. If one takes longer, the
	// member stops. Zero: 10 s.
	DiskBound time.Duration
	// StopBound is how long each step of a graceful stop may take. Zero: 3 s.
	StopBound time.Duration
	// SnapshotThreshold is how many new entries cause a snapshot, and how many are kept
	// for followers that lag. Zero: 4096.
	SnapshotThreshold uint64
	// LogBytes is how many bytes of new entries cause a snapshot, and how many are kept
	// for followers that lag. Zero: 64 MiB.
	LogBytes uint64

	// Memory replaces the network. Nil: TCP.
	Memory *Memory

	// wrapStore lets tests wrap the log's store.
	wrapStore func(logStore) logStore
	// wrapPort lets tests wrap this member's transport.
	wrapPort func(raft.Transport) raft.Transport
	// afterRaftStart lets tests delay all that follows the start of raft.
	afterRaftStart func(*Node)
}

const (
	defaultDiskBound = 10 * time.Second
	defaultStopBound = 3 * time.Second
	defaultThreshold = 4096
	defaultLogBytes  = 64 << 20
)

// withDefaults replaces zero values by their defaults.
func (c Config) withDefaults() Config {
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	c.Bind = cmp.Or(c.Bind, c.Identity.RaftAddress)
	if c.Profile == v1.TimingProfile_TIMING_PROFILE_UNSPECIFIED {
		c.Profile, c.RoundTripMS = c.Identity.Profile, c.Identity.RoundTripMS
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	c.MaxSchema = min(cmp.Or(c.MaxSchema, fsm.Schema), fsm.Schema)
	c.DiskBound = cmp.Or(c.DiskBound, defaultDiskBound)
	c.StopBound = cmp.Or(c.StopBound, defaultStopBound)
	c.SnapshotThreshold = cmp.Or(c.SnapshotThreshold, defaultThreshold)
	c.LogBytes = cmp.Or(c.LogBytes, defaultLogBytes)
	return c
}

// Validate reports everything that is wrong with a configuration.
func (c Config) Validate() error {
	c = c.withDefaults()
	var faults []error
	fault := func(format string, args ...any) { faults = append(faults, fmt.Errorf(format, args...)) }
	if c.Dir == "" {
		fault("no data directory is given")
	}
	if c.Machine == nil {
		fault("no state machine is given")
	}
	_, timingErr := timingOf(c.Profile, c.RoundTripMS)
	faults = append(faults, c.Identity.Validate(), timingErr)
	if c.DiskBound < 0 || c.StopBound < 0 {
		fault("a bound is negative")
	}
	switch {
	case (c.ServerTLS == nil) != (c.ClientTLS == nil):
		fault("certificates are needed for both directions of the raft port, or for none")
	case c.ServerTLS != nil && c.VerifyPeer == nil:
		fault("with certificates the raft port needs to know who is a member")
	case c.ServerTLS == nil:
		bind := c.Bind
		if c.Listener != nil {
			bind = c.Listener.Addr().String()
		}
		for _, address := range []string{bind, c.Identity.RaftAddress} {
			if !hostport.IsLoopback(address) {
				fault("raft address %s: %w; give certificates (`roster certs`)", address, ErrNotLoopback)
			}
		}
	}
	return errors.Join(faults...)
}
