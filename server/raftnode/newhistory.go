package raftnode

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client/identity"
	"roster/fsm"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// epochAfter returns the epoch of a new history: now in Unix milliseconds. If the clock is behind,
// it is up to a minute above before, so that two restores of one snapshot still get different epochs.
func epochAfter(before uint64, now time.Time) uint64 {
	clock := uint64(max(0, now.UnixMilli()))
	if clock > before {
		return clock
	}
	return before + 1 + (before-clock)%uint64(time.Minute.Milliseconds())
}

// beginHistory makes self the only member in machine's state, and sets the new epoch. It
// applies these changes as entry last+1, and returns the entry. The changes cannot wait
// for the first election: until then, the member would send the old epoch to agents.
//
// The schema stays as it is. It rises when the member starts, unless --max-schema holds it.
func beginHistory(machine *fsm.Machine, last uint64, self *v1.Member, epoch uint64, reason string, now time.Time) ([]byte, error) {
	state := machine.State()
	self.MaxSchema = state.Cluster().GetSchema()
	entry, err := applyOffline(machine, last+1, state.Cluster().GetId(), now, firstOfHistory(state.Members(), self, epoch, reason))
	return entry, wrap("begin a new history", err)
}

// applyOffline applies envelopes as one entry to a machine that raft does not run, and
// returns the entry. A refused command is an error.
func applyOffline(machine *fsm.Machine, index uint64, cluster string, now time.Time, envelopes []*storev1.Envelope) ([]byte, error) {
	for _, e := range envelopes {
		e.Schema, e.ClusterId, e.Time = cmp.Or(machine.State().Cluster().GetSchema(), fsm.Schema), cluster, timestamppb.New(now)
	}
	entry, err := fsm.EncodeEntry(envelopes)
	if err != nil {
		return nil, err
	}
	results, err := machine.Apply(index, entry)
	if err != nil {
		return nil, err
	}
	return entry, firstRefusal(results)
}

// firstRefusal returns the reason of the first refused command as an error, or nil.
func firstRefusal(results []*storev1.Result) error {
	for _, result := range results {
		if refusal := result.GetRefusal(); refusal != nil {
			return errors.New(reasons.Text(refusal.GetReason()))
		}
	}
	return nil
}

// firstOfHistory returns the commands that raise the epoch and make self the only
// member. A cluster must always have a member, and names and addresses must be unique.
// So if self is new, one old member is removed only after self was added. If that old
// member clashes with self, it first gets a placeholder name and placeholder addresses.
func firstOfHistory(old []*v1.Member, self *v1.Member, epoch uint64, reason string) (envelopes []*storev1.Envelope) {
	add := func(c *storev1.Command) { envelopes = append(envelopes, &storev1.Envelope{Command: c}) }
	add(fsm.Command(&storev1.RaiseEpoch{Epoch: epoch, Reason: reasons.Quote(reason)}))
	var last *v1.Member // nil if self is one of the old members
	if len(old) > 0 && !slices.ContainsFunc(old, func(m *v1.Member) bool { return m.GetId() == self.GetId() }) {
		last = old[max(0, slices.IndexFunc(old, func(m *v1.Member) bool { return !clash(m, self) }))]
	}
	// The record that stays longest must keep the schema from rising meanwhile.
	for _, m := range old {
		if (m == last || m.GetId() == self.GetId()) && m.GetMaxSchema() > self.GetMaxSchema() {
			held := proto.CloneOf(m)
			held.MaxSchema = self.GetMaxSchema()
			add(fsm.Command(&storev1.PutMember{Member: held}))
		}
	}
	// Remove the other members first, since self may reuse one of their addresses.
	for _, m := range old {
		if m != last && m.GetId() != self.GetId() {
			add(fsm.Command(&storev1.RemoveMember{Id: m.GetId()}))
		}
	}
	if last != nil && clash(last, self) {
		renamed := proto.CloneOf(last)
		renamed.Name, renamed.MaxSchema = "forgotten-"+last.GetId(), self.GetMaxSchema()
		renamed.RaftAddress, renamed.Address = "forgotten.invalid:1", "forgotten.invalid:2"
		add(fsm.Command(&storev1.PutMember{Member: renamed}))
	}
	add(fsm.Command(&storev1.PutMember{Member: self}))
	if last != nil {
		add(fsm.Command(&storev1.RemoveMember{Id: last.GetId()}))
	}
	return envelopes
}

// clash reports whether two members have the same name or address. They cannot be in
// one cluster.
func clash(a, b *v1.Member) bool {
	return a.GetName() == b.GetName() || a.GetRaftAddress() == b.GetRaftAddress() || a.GetAddress() == b.GetAddress()
}

// clockBehind is how far this host's clock may be behind the cluster's time, if a new
// history revokes certificates.
const clockBehind = 30 * time.Second

// endOldRights deletes all join tokens, since the lost writes may have used or revoked them.
// It also revokes the certificates of the given members. It applies these changes to a
// machine that raft does not run, and returns their entries.
//
// If the cluster's time (now) is far ahead of the clock, it revokes nothing: new
// certificates with these names would be refused until then.
func endOldRights(machine *fsm.Machine, members []*v1.Member, clock, now time.Time) (entries [][]byte, err error) {
	var envelopes []*storev1.Envelope
	state := machine.State()
	for _, t := range state.Tokens() {
		if t.GetToken().GetExpireTime().AsTime().After(now) {
			envelopes = append(envelopes, &storev1.Envelope{Command: fsm.Command(&storev1.DeleteToken{Id: t.GetToken().GetId()})})
		}
	}
	for _, m := range members {
		if m.GetName() != "" && now.Sub(clock) <= clockBehind {
			party := identity.Identity{Role: identity.Member, Name: m.GetName()}.Party()
			envelopes = append(envelopes, &storev1.Envelope{Command: fsm.Command(&storev1.RevokeCertificates{Party: party})})
		}
	}
	for batch := range slices.Chunk(envelopes, fsm.MaxBatch) {
		entry, err := applyOffline(machine, machine.State().Index()+1, state.Cluster().GetId(), now, batch)
		if err != nil {
			return nil, wrap("end the rights of the old history", err)
		}
		entries = append(entries, entry)
	}
	return entries, nil
}

// endOldUsers revokes the certificates of all users, since the lost writes may have revoked any of them.
// It is like endOldRights, but fails if the cluster's time is far ahead of the clock.
func endOldUsers(machine *fsm.Machine, clock, now time.Time) (entry []byte, err error) {
	if now.Sub(clock) > clockBehind {
		return nil, fmt.Errorf("this host's clock is %s behind the cluster's last entry, so the older certificates of users cannot be revoked; "+
			"fix: set the clock, or add --allow-revoked-users", now.Sub(clock).Round(time.Second))
	}
	state := machine.State()
	revoke := &storev1.Envelope{Command: fsm.Command(&storev1.RevokeCertificates{Party: identity.AllUsers})}
	entry, err = applyOffline(machine, state.Index()+1, state.Cluster().GetId(), now, []*storev1.Envelope{revoke})
	return entry, wrap("revoke the certificates of users", err)
}
