package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"roster/internal/slice"
	"roster/proto/pause"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const (
	// compareEvery is how often members compare their states. For this, each member
	// hashes its whole state.
	compareEvery = 10 * time.Minute
	// compareWithin is how long a member has to answer.
	compareWithin = time.Minute
)

// compare makes the members compare their states regularly, while this member leads.
// All members apply the same log. If their states differ, a build of Roster or a disk
// is faulty.
func (m *Member) compare(ctx context.Context) error {
	for pause.For(ctx, compareEvery) {
		if err := m.compareStates(ctx); err != nil && ctx.Err() == nil {
			m.log.Warn("the members did not compare their states", "error", err)
		}
	}
	return ctx.Err()
}

// compareStates compares the states once, and records the result if it has changed.
func (m *Member) compareStates(ctx context.Context) error {
	known := m.diverged()
	index, err := m.proposeComparison(ctx, known)
	if err != nil {
		return err
	}
	members := len(m.machine.State().Members())
	now, err := diverging(m.hashes(ctx, index), members, m.identity.ID, known)
	if err != nil {
		return err
	}
	for _, id := range now {
		m.log.Error("a member has another state than most members: stop it, move its data directory away, and let it join again",
			"differs", m.machine.State().Member(id).GetName(), "index", index)
	}
	if !slices.Equal(now, known) {
		_, err = m.proposeComparison(ctx, now)
	}
	return err
}

// diverged returns the sorted ids of the members that are recorded as diverged.
func (m *Member) diverged() []string {
	return slice.Map(slice.Filter(m.machine.State().Members(), (*v1.Member).GetDiverged), (*v1.Member).GetId)
}

// proposeComparison writes a log entry and returns its index. Members compare the states that
// they have after this entry.
func (m *Member) proposeComparison(ctx context.Context, diverged []string) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, compareWithin)
	defer cancel()
	result, err := m.proposeAsLeader(ctx, &storev1.CompareStates{Diverged: diverged})
	if err != nil {
		return 0, fmt.Errorf("compare states: %w", err)
	}
	return result.GetIndex(), nil
}

// hashes asks every member for the hash of its state after an entry. Members that do
// not answer are left out.
func (m *Member) hashes(ctx context.Context, index uint64) map[string]string {
	state, addresses := m.machine.State(), map[string]string{}
	for _, member := range state.Members() {
		addresses[member.GetId()] = member.GetAddress()
	}
	request := &peerv1.HashStateRequest{Index: index}
	hashes, failures := askMembers(ctx, m.peers, addresses, compareWithin, func(ctx context.Context, id string, peer peerv1.PeerServiceClient) (string, error) {
		if id == m.identity.ID {
			answer, err := m.peer.HashState(ctx, request)
			return string(answer.GetHash()), err
		}
		answer, err := peer.HashState(ctx, request)
		return string(answer.GetHash()), err
	})
	for id, err := range failures {
		m.log.Debug("a member did not report the hash of its state", "of", state.Member(id).GetName(), "error", err)
	}
	maps.DeleteFunc(hashes, func(_, hash string) bool { return hash == "" })
	return hashes
}

// errUndecided means that too few members answered to tell which state is correct. A
// guess could make the operator replace the member that has the correct state.
var errUndecided = errors.New("members have different states, and too few answered to say which is right: start the others")

// diverging returns the members whose hash differs from the most common one, sorted. If
// all members answered and two hashes are equally common, the leader's hash counts as
// correct. For a member that did not answer, the earlier result stays.
func diverging(hashes map[string]string, members int, leader string, known []string) ([]string, error) {
	votes := map[string]int{}
	for _, hash := range hashes {
		votes[hash]++
	}
	most := hashes[leader]
	for _, hash := range slices.Sorted(maps.Keys(votes)) {
		if votes[hash] > votes[most] {
			most = hash
		}
	}
	if len(votes) > 1 && len(hashes) < members && 2*votes[most] <= members {
		return nil, errUndecided
	}
	differ := slices.DeleteFunc(slices.Clone(known), func(id string) bool { return hashes[id] != "" })
	for id, hash := range hashes {
		if hash != most {
			differ = append(differ, id)
		}
	}
	slices.Sort(differ)
	return differ, nil
}
