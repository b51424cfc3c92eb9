package raftnode

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"roster/fsm"
	"roster/internal/thishost"
	v1 "roster/proto/roster/v1"
)

// InitOptions describe the first member of a new cluster.
type InitOptions struct {
	ClusterName string
	// MemberName is the name that operators see.
	MemberName string
	// RaftAddress is the member's host:port for other members. Address is its host:port for
	// agents and clients.
	RaftAddress, Address string
	// Profile determines the timeouts of the group. Unspecified: lan.
	Profile v1.TimingProfile
	// RoundTripMS is the longest round trip between members, in milliseconds. Only the
	// wan profile uses it.
	RoundTripMS uint32
	// MemberID is the member's id. Empty: a random one.
	MemberID string
}

// Init creates a cluster without certificates, with one member in an empty directory. It chooses
// random ids, and writes a Raft configuration in which this member is the only voter. Call Init once
// per cluster. Further members use PrepareJoin.
func Init(dir string, o InitOptions) (Identity, error) { return InitWith(dir, o, Certificates{}) }

// Certificates says where the first member of a cluster gets its certificate. The zero
// value says nothing, so the member may start without one.
type Certificates struct {
	// Write writes the files of the cluster's own authority to the data directory, before
	// the directory is complete. revokedAt returns when the certificates of a party were
	// last revoked. Write is nil if the cluster has no authority of its own.
	Write func(revokedAt func(party string) time.Time) error
	// External means that the member gets its certificate from an external authority.
	External bool
	// RevokeUsers makes a restore revoke the certificates that users have so far.
	RevokeUsers bool
}

func (c Certificates) used() bool { return c.Write != nil || c.External }

func (c Certificates) write(revokedAt func(string) time.Time) error {
	if c.Write == nil {
		return nil
	}
	return c.Write(revokedAt)
}

// InitWith is like Init for a member with certificates. If it fails, it leaves no files.
func InitWith(dir string, o InitOptions, c Certificates) (Identity, error) {
	o.Profile = cmp.Or(o.Profile, v1.TimingProfile_TIMING_PROFILE_LAN)
	identity := Identity{
		ID: cmp.Or(o.MemberID, NewMemberID()), Name: o.MemberName, ClusterID: uuid.NewString(), ClusterName: o.ClusterName,
		RaftAddress: o.RaftAddress, Address: o.Address, Profile: o.Profile, RoundTripMS: o.RoundTripMS,
		Epoch: epochAfter(0, time.Now()), Certificates: c.used(), NoCertificates: !c.used(),
	}
	if err := errors.Join(identity.Validate(), checkFirstCommands(identity)); err != nil {
		return Identity{}, fmt.Errorf("init: %w", err)
	}
	err := create(dir, identity, func(log logStore, snapshots raft.SnapshotStore, identity Identity) error {
		if err := c.write(func(string) time.Time { return time.Time{} }); err != nil {
			return err
		}
		return bootstrap(log, snapshots, identity)
	})
	if err != nil {
		return Identity{}, fmt.Errorf("init: %w", err)
	}
	return identity, nil
}

// checkFirstCommands applies the cluster's first commands to a temporary state machine.
// So Init detects invalid input, such as a bad name, before it writes anything.
func checkFirstCommands(identity Identity) error {
	_, err := applyOffline(fsm.New(), 1, identity.ClusterID, time.Unix(0, 0), firstCommands(identity, identity.record("")))
	return err
}

// PrepareJoin creates the directory of a member that joins a cluster. The member gets
// its configuration and its state from the leader after the leader has added it.
func PrepareJoin(dir string, identity Identity) error {
	if err := identity.Validate(); err != nil {
		return fmt.Errorf("prepare to join: %w", err)
	}
	err := create(dir, identity, func(logStore, raft.SnapshotStore, Identity) error { return nil })
	return wrap("prepare to join", err)
}

// create creates a member's directory, always with a log file. So a missing log later
// means that the member has lost its votes and must not start. member.json is written
// last, and shows that the directory is complete. If create fails, it removes what it made.
func create(dir string, identity Identity, fill func(logStore, raft.SnapshotStore, Identity) error) (err error) {
	made := firstMissing(dir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("make data directory: %w", err)
	}
	lock, err := lockDir(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, thishost.Unlock(lock)) }()
	if err := CheckUnused(dir); err != nil {
		return err
	}
	before, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("look into data directory: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, removeNew(dir, before, made))
		}
	}()
	log, err := openLog(dir)
	if err != nil {
		return err
	}
	snapshots, err := openSnapshots(dir, hclog.NewNullLogger())
	if err == nil {
		err = fill(log, snapshots, identity)
	}
	if err := errors.Join(err, log.Close()); err != nil {
		return err
	}
	if err := identity.write(dir); err != nil {
		return err
	}
	return syncDir(filepath.Dir(dir))
}

// bootstrap writes the Raft configuration as the first entry of the log.
func bootstrap(log logStore, snapshots raft.SnapshotStore, identity Identity) error {
	err := raft.BootstrapCluster(offlineConfig(identity), log, log, snapshots, offlineTransport(identity), singleVoter(identity))
	return wrap("write the first configuration", err)
}

// singleVoter returns the configuration of a group with one member.
func singleVoter(identity Identity) raft.Configuration {
	return raft.Configuration{Servers: []raft.Server{{
		Suffrage: raft.Voter,
		ID:       raft.ServerID(identity.ID),
		Address:  raft.ServerAddress(identity.RaftAddress),
	}}}
}

// offlineConfig returns a raft.Config for functions of raft that only write files.
func offlineConfig(identity Identity) *raft.Config {
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(identity.ID)
	conf.Logger = hclog.NewNullLogger()
	return conf
}

// offlineTransport returns a transport without connections. Raft only reads its address.
// It need not be closed.
func offlineTransport(identity Identity) *raft.InmemTransport {
	_, transport := raft.NewInmemTransport(raft.ServerAddress(identity.RaftAddress))
	return transport
}
