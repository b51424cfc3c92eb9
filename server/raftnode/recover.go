package raftnode

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	clientidentity "roster/client/identity"
	"roster/fsm"
	"roster/proto/atomicfile"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

// Survivor describes a stopped member and the data that it still has.
type Survivor struct {
	Identity
	// Before is the epoch before the recovery.
	Before uint64
	// LastIndex and LastTerm describe the member's last entry. The best survivor to recover
	// has the highest LastTerm, and among those the highest LastIndex.
	LastIndex, LastTerm uint64
	// Committed is the last index that is known to be committed. There is no way to tell
	// whether later entries were committed.
	Committed uint64
	// Time is the cluster's time at the last entry.
	Time time.Time
	// Voter means that the member had a vote.
	Voter bool
	// Others are the members that the recovery removes.
	Others []*v1.Member
	// Nodes is the number of nodes in the cluster.
	Nodes int
}

// Recovery is the open directory of a stopped member that will continue alone. Only
// one goroutine may use it.
type Recovery struct {
	dataFiles
	survivor Survivor
	dir      string
	machine  *fsm.Machine
	latest   time.Time
}

// OpenRecovery opens the directory of a stopped member and reads all of it. It changes
// nothing. Close releases the directory.
func OpenRecovery(dir string) (*Recovery, error) {
	return openRecovery(dir, refuseIfOldMajorityAnswers)
}

func openRecovery(dir string, checkOldMajority func(*v1.Cluster, []*v1.Member, int, string) error) (_ *Recovery, err error) {
	r := &Recovery{dir: dir}
	if r.survivor.Identity, err = Load(dir); err != nil {
		return nil, fmt.Errorf("recover: %w", unrecoverable(err))
	}
	if r.lock, err = lockDir(dir); err != nil {
		return nil, fmt.Errorf("recover: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("recover: %w", unrecoverable(err)), r.Close())
		}
	}()
	if err := r.openStores(dir, hclog.NewNullLogger()); err != nil {
		return nil, err
	}
	var found replayResult
	r.machine = fsm.New()
	err = catchPanic(func() (err error) { found, err = replay(r.machine, r.log, r.snapshots); return err })
	switch {
	case errors.Is(err, fsm.ErrSchema):
		return nil, fmt.Errorf("%w: run the version of roster that this member ran", err)
	case err != nil:
		return nil, damaged(dir, "", err)
	}
	r.latest = found.latest
	if err := r.describeSurvivor(found); err != nil {
		return nil, err
	}
	ready := 0
	if r.survivor.Voter && !recoveryInterrupted(dir) {
		ready = 1
	}
	return r, checkOldMajority(r.machine.State().Cluster(), voters(r.survivor.Others, found.group.Servers), ready,
		fmt.Sprintf("start this member again: `roster server --data %s`", dir))
}

// describeSurvivor fills in the survivor. It returns an error if a recovery makes no sense.
func (r *Recovery) describeSurvivor(found replayResult) error {
	me, state := &r.survivor, r.machine.State()
	i := slices.IndexFunc(found.group.Servers, func(s raft.Server) bool { return string(s.ID) == me.ID })
	switch {
	case state.Cluster() == nil:
		return fmt.Errorf("%w: member %s has not got the cluster's state yet. Recover a member that has, or make a new one from a saved snapshot: `roster member restore`",
			ErrNothingToRecover, me.Name)
	case state.Cluster().GetId() != me.ClusterID:
		return fmt.Errorf("%w: its log is of cluster %s, its member file of %s", ErrDamaged, state.Cluster().GetId(), me.ClusterID)
	case i < 0:
		return fmt.Errorf("%w: member %s is not in the newest configuration that it knows: it was removed. Recover one that was not", ErrNothingToRecover, me.Name)
	case len(found.group.Servers) == 1 && !recoveryInterrupted(r.dir):
		return fmt.Errorf("%w: member %s is the only one of its group and needs nobody else: start it", ErrNothingToRecover, me.Name)
	}
	me.Before = max(me.Epoch, state.Cluster().GetEpoch(), me.Refused)
	committed, _ := readProbe(r.dir)
	me.LastIndex, me.LastTerm, me.Committed = found.index, found.term, min(max(found.snapshot, committed), found.index)
	me.Time, me.Voter, me.Nodes = state.Time(), found.group.Servers[i].Suffrage == raft.Voter, len(state.Nodes())
	me.Others = others(me.ID, state.Members(), found.group.Servers)
	return nil
}

// voters returns the members that have a vote in the group.
func voters(members []*v1.Member, group []raft.Server) (out []*v1.Member) {
	for _, m := range members {
		if slices.ContainsFunc(group, func(s raft.Server) bool { return string(s.ID) == m.GetId() && s.Suffrage == raft.Voter }) {
			m = proto.CloneOf(m)
			m.Voter = true
			out = append(out, m)
		}
	}
	return out
}

// others returns all members in records or in the Raft configuration, except member me.
func others(me string, records []*v1.Member, group []raft.Server) []*v1.Member {
	all := slices.Clone(records)
	for _, s := range group {
		if !slices.ContainsFunc(all, func(m *v1.Member) bool { return m.GetId() == string(s.ID) }) {
			all = append(all, &v1.Member{Id: string(s.ID), RaftAddress: string(s.Address)})
		}
	}
	return slices.DeleteFunc(all, func(m *v1.Member) bool { return m.GetId() == me })
}

// Survivor describes the member before its recovery.
func (r *Recovery) Survivor() Survivor { return r.survivor }

// State returns the cluster's state. After Recover, it has the changes of the recovery.
func (r *Recovery) State() *fsm.State { return r.machine.State() }

// RecoverOptions has the operator's choices for a recovery.
type RecoverOptions struct {
	At Addresses
	// KeepUsers keeps the certificates of users valid, although the lost writes may have revoked some.
	KeepUsers bool
}

// Recover makes the member the only one of its group, in a new epoch. It also changes
// the addresses if new ones are given. Every entry that the member has counts as
// committed, even if a majority never had it. After an interrupted recovery the member
// does not start until Recover has succeeded. Recover ends all join tokens, and the certificates
// of users. If the cluster has its own authority, it also revokes those of the other members.
func (r *Recovery) Recover(now time.Time, o RecoverOptions) (_ Identity, err error) {
	defer func() { err = wrap("recover", unrecoverable(err)) }()
	identity, before := r.survivor.Identity, r.survivor
	identity.Epoch, identity.Replaces, identity.Refused = epochAfter(before.Before, now), "", 0
	identity = identity.At(o.At)
	if err := identity.Validate(); err != nil {
		return Identity{}, err
	}
	self := identity.record(r.machine.State().Member(identity.ID).GetVersion())
	clock := now
	now = moment.Later(now, r.latest)
	reason := fmt.Sprintf("the cluster lost its quorum and was recovered on member %s alone, from entry %d of term %d", identity.Name, before.LastIndex, before.LastTerm)
	entry, err := beginHistory(r.machine, before.LastIndex, self, identity.Epoch, reason, now)
	if err != nil {
		return Identity{}, err
	}
	var revoked []*v1.Member
	if r.machine.State().Authorities() != nil && clientidentity.In(r.dir).Exist() {
		revoked = before.Others
	}
	more, err := endOldRights(r.machine, revoked, clock, now)
	if err != nil {
		return Identity{}, err
	}
	if identity.Certificates && !o.KeepUsers {
		revocation, err := endOldUsers(r.machine, clock, now)
		if err != nil {
			return Identity{}, err
		}
		more = append(more, revocation)
	}
	if err := atomicfile.Write(r.path(recoveringName), fmt.Appendf(nil, "%d\n", identity.Epoch), 0o600); err != nil {
		return Identity{}, fmt.Errorf("note that a recovery begins: %w", err)
	}
	if err := syncDir(r.dir); err != nil {
		return Identity{}, err
	}
	fresh := &replica{machine: fsm.New(), stop: func(error) {}, dir: r.dir, log: slog.New(slog.DiscardHandler)}
	amended := &amendedLog{LogStore: r.log, after: before.LastIndex, term: before.LastTerm, entries: append([][]byte{entry}, more...)}
	err = catchPanic(func() error {
		return raft.RecoverCluster(offlineConfig(identity), fresh, amended, r.log, r.snapshots, offlineTransport(identity), singleVoter(identity))
	})
	if err != nil {
		return Identity{}, fresh.explain(err)
	}
	if err := identity.write(r.dir); err != nil {
		return Identity{}, err
	}
	if err := os.Remove(r.path(recoveringName)); err != nil {
		return Identity{}, fmt.Errorf("note that the recovery is done: %w", err)
	}
	return identity, syncDir(r.dir)
}

func (r *Recovery) path(name string) string { return filepath.Join(r.dir, name) }

// Close releases the directory.
func (r *Recovery) Close() error { return r.release() }

// unrecoverable replaces the advice in a damageError. The usual advice is to join the
// cluster again, which is impossible after the quorum was lost.
func unrecoverable(err error) error {
	if d, ok := errors.AsType[*damageError](err); ok {
		d.fix = "recover another member that survived, or make a new one from a saved snapshot: `roster member restore`"
	}
	return err
}
