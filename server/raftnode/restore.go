package raftnode

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"roster/fsm"
	"roster/proto/hostport"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// RestoreOptions describe the first member of a cluster that is restored from a saved
// snapshot.
type RestoreOptions struct {
	// MemberName is the name that operators see.
	MemberName string
	// RaftAddress is the member's host:port for other members. Address is its host:port for
	// agents and clients.
	RaftAddress, Address string
	// MemberID is the member's id. Empty: a random one.
	MemberID string
	// Version is the version of this program, for the member's record.
	Version string
	// Now is the time of the restore. Zero: time.Now.
	Now time.Time
}

// Restored describes the result of Restore.
type Restored struct {
	Identity
	// Index is the index of the state in the snapshot, Before is its epoch.
	Index, Before uint64
	// Saved is the cluster's time in the snapshot, which is that of its newest event.
	Saved time.Time
	// Forgotten are the members in the snapshot. Restore removes them.
	Forgotten []*v1.Member
	// Nodes is the number of nodes in the cluster.
	Nodes int
	// Authorities are the cluster's own certificate authorities. Nil if it has none.
	Authorities *storev1.Authorities
}

// firstTerm is the term of a restored snapshot. The term of the old group is unknown.
// It does not matter, since members of the old group are refused.
const firstTerm = 1

// keyCurrentTerm is the key under which raft stores its term.
var keyCurrentTerm = []byte("CurrentTerm")

// Restore creates a group of one member in an empty directory, from a saved snapshot.
// The cluster keeps its id, its nodes and its topologies. It gets a new epoch, and
// loses its other members. If the snapshot is damaged, Restore creates nothing.
func Restore(dir, from string, o RestoreOptions) (*Restored, error) {
	r, err := OpenRestore(dir, from, o)
	if err != nil {
		return nil, err
	}
	if err := r.Write(Certificates{}); err != nil {
		return nil, err
	}
	return r.Restored, nil
}

// Restoration is a restore whose checks have passed, and that has written nothing yet.
type Restoration struct {
	*Restored
	dir, from string
	options   RestoreOptions
	machine   *fsm.Machine
}

// OpenRestore is the first half of Restore. It reads the snapshot and makes all checks.
func OpenRestore(dir, from string, o RestoreOptions) (*Restoration, error) {
	if o.Now.IsZero() {
		o.Now = time.Now()
	}
	if err := refuseFull(dir); err != nil {
		return nil, fmt.Errorf("restore: %w", err)
	}
	machine, err := readSaved(from)
	if err != nil {
		return nil, fmt.Errorf("restore %s: %w", from, err)
	}
	state := machine.State()
	cluster := state.Cluster()
	restored := &Restored{
		Identity: Identity{
			ID: cmp.Or(o.MemberID, NewMemberID()), Name: o.MemberName, ClusterID: cluster.GetId(), ClusterName: cluster.GetName(),
			RaftAddress: o.RaftAddress, Address: o.Address, Profile: cluster.GetProfile(), RoundTripMS: cluster.GetRoundTripMs(),
			Epoch: epochAfter(cluster.GetEpoch(), o.Now),
		},
		Index: state.Index(), Before: cluster.GetEpoch(), Saved: state.Time(), Forgotten: state.Members(), Nodes: len(state.Nodes()),
		Authorities: state.Authorities(),
	}
	if err := restored.Validate(); err != nil {
		return nil, fmt.Errorf("restore: %w", err)
	}
	old := restored.Forgotten
	if !slices.ContainsFunc(old, func(m *v1.Member) bool { return hostport.IsLoopback(m.GetRaftAddress()) }) &&
		hostport.IsLoopback(o.RaftAddress) && hostport.IsLoopback(o.Address) {
		old = nil // a test restore: no other member can reach it
	}
	if err := refuseIfOldMajorityAnswers(cluster, old, 0, "to add a member, run `roster join`; to go back to the saved state all the same, stop those members first"); err != nil {
		return nil, fmt.Errorf("restore: %w", err)
	}
	return &Restoration{Restored: restored, dir: dir, from: from, options: o, machine: machine}, nil
}

// Write is the second half of Restore. It ends all join tokens. If it fails, it leaves no
// files. Call it only once.
func (r *Restoration) Write(c Certificates) error {
	o, machine := r.options, r.machine
	now := machine.State().Later(o.Now) // the cluster's time never goes back
	reason := fmt.Sprintf("the cluster was restored on member %s from a snapshot of index %d", o.MemberName, r.Index)
	if _, err := beginHistory(machine, r.Index, r.record(o.Version), r.Epoch, reason, now); err != nil {
		return fmt.Errorf("restore %s: %w", r.from, err)
	}
	var revoked []*v1.Member
	if c.Write != nil {
		revoked = r.Forgotten // also a member with the new one's name: c.Write issues a later certificate
	}
	if _, err := endOldRights(machine, revoked, o.Now, now); err != nil {
		return fmt.Errorf("restore %s: %w", r.from, err)
	}
	if c.RevokeUsers {
		if _, err := endOldUsers(machine, o.Now, now); err != nil {
			return fmt.Errorf("restore %s: %w", r.from, err)
		}
	}
	r.Certificates = c.used()
	return wrap("restore", create(r.dir, r.Identity, func(log logStore, snapshots raft.SnapshotStore, identity Identity) error {
		if err := c.write(machine.State().RevokedAt); err != nil {
			return err
		}
		return seed(log, snapshots, identity, machine.Snapshot())
	}))
}

// readSaved reads a saved snapshot, and returns an error if any part of it is
// damaged.
func readSaved(path string) (_ *fsm.Machine, err error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("it is not a file: name one that `roster member snapshot save` wrote")
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	machine := fsm.New()
	switch err := machine.Restore(file); {
	case errors.Is(err, fsm.ErrSchema):
		return nil, fmt.Errorf("%w: it was saved by a newer version of roster: restore it with that one", err)
	case err != nil:
		return nil, fmt.Errorf("%w. Nothing was made: take another copy of it, or an older one", err)
	}
	if machine.State().Cluster() == nil {
		return nil, errors.New("it contains no cluster: it was saved before the cluster was created")
	}
	return machine, nil
}

// seed writes a state as the only snapshot of a new log, with this member as the only
// voter.
func seed(log logStore, snapshots raft.SnapshotStore, identity Identity, state *fsm.Snapshot) error {
	sink, err := snapshots.Create(raft.SnapshotVersionMax, state.Index(), firstTerm, singleVoter(identity), 1, offlineTransport(identity))
	if err != nil {
		return fmt.Errorf("create snapshot: %w", err)
	}
	if err := (snapshot{state: state}).Persist(sink); err != nil {
		return err
	}
	return wrap("write the term", log.SetUint64(keyCurrentTerm, firstTerm))
}
