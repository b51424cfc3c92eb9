package raftnode

import (
	"slices"
	"time"

	"roster/client/identity"
	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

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
