package link

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/link/setfile"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// ErrOtherCluster means that the member does not belong to this agent's
// cluster.
var ErrOtherCluster = errors.New("member of another cluster")

// membership is the agent's knowledge about its cluster, and the file that
// stores it.
type membership struct {
	// configured are the members in the config. The agent always tries them
	// too.
	configured []string
	// loopbackOnly restricts the agent to loopback addresses. It is true without TLS.
	loopbackOnly bool
	path         string

	mu    sync.Mutex
	cache setfile.Content
	// unsaved means that a write failed, so the file is older than the cache.
	unsaved bool
}

// clusterID returns "" if the agent was never in a cluster.
func (m *membership) clusterID() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.cache.Welcome.GetClusterId()
}

// addresses returns the API addresses that the cluster has stored for its members, sorted.
func (m *membership) addresses() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Sorted(slices.Values(m.cache.Welcome.GetMembers()))
}

// candidates returns the addresses of all known members, in random order.
func (m *membership) candidates() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := slices.Concat(m.cache.Welcome.GetMembers(), m.configured)
	slices.Sort(all)
	all = slices.Compact(all)
	if m.loopbackOnly {
		all = slices.DeleteFunc(all, func(a string) bool { return !hostport.IsLoopback(a) })
	}
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// welcome stores a member's Welcome, or returns an error if the member belongs
// to another cluster. An agent joins the first cluster that it connects to.
func (m *membership) welcome(w *v1.Welcome) error {
	if w.GetClusterId() == "" {
		return fmt.Errorf("%w: it did not say which", ErrOtherCluster)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	mine := m.cache.Welcome
	if mine != nil && mine.GetClusterId() != w.GetClusterId() {
		return fmt.Errorf("%w: this agent belongs to %s (%s), the member to %s (%s); what runs is left as it is. "+
			"Correct `members`, or move this agent by giving it a new data folder",
			ErrOtherCluster, mine.GetCluster(), mine.GetClusterId(), w.GetCluster(), w.GetClusterId())
	}
	return m.modify(func(next *setfile.Content) {
		next.Welcome = proto.CloneOf(w)
		next.Welcome.RevokedMembers = clampToNow(next.Welcome.GetRevokedMembers())
	})
}

// update stores the members and their revocations, if an acknowledgement has them.
func (m *membership) update(ack *v1.HeartbeatAck) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cache.Welcome == nil || len(ack.GetMembers()) == 0 {
		return nil
	}
	return m.modify(func(next *setfile.Content) {
		next.Welcome = proto.CloneOf(next.Welcome)
		next.Welcome.Members, next.Welcome.RevokedMembers = ack.GetMembers(), clampToNow(ack.GetRevokedMembers())
	})
}

// clampToNow replaces each revocation time in the future with the current time.
// Otherwise, an attacker with one member's key could make this agent refuse all other
// members forever. With this limit, the agent accepts their next certificates.
func clampToNow(revoked []*v1.Revocation) []*v1.Revocation {
	now := timestamppb.Now()
	for _, r := range revoked {
		if r.GetRevokeTime().AsTime().After(now.AsTime()) {
			r.RevokeTime = now
		}
	}
	return revoked
}

// revokedAt returns when the certificates of a member were last revoked, as far as this
// agent knows.
func (m *membership) revokedAt(party string) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, r := range m.cache.Welcome.GetRevokedMembers() {
		if r.GetParty() == party {
			return r.GetRevokeTime().AsTime()
		}
	}
	return time.Time{}
}

// storeSet stores a set, and the mode that this agent claimed when it received the
// set.
func (m *membership) storeSet(set *v1.AssignmentSet, mode v1.AgentMode) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.modify(func(next *setfile.Content) { next.Set, next.Claimed = set, &v1.NodeClaims{Mode: mode} })
}

// modify calls change on the cache, and writes the file if it is out of date. The cache
// in memory keeps the change even if the write fails.
func (m *membership) modify(change func(*setfile.Content)) error {
	was := m.cache
	change(&m.cache)
	if !m.unsaved && proto.Equal(was.Welcome, m.cache.Welcome) && proto.Equal(was.Set, m.cache.Set) && was.Claimed.GetMode() == m.cache.Claimed.GetMode() {
		return nil
	}
	return m.save()
}

func (m *membership) save() error {
	err := setfile.Write(m.path, m.cache)
	m.unsaved = err != nil
	return err
}

// saveAgain repeats a failed write, and reports whether it succeeded.
func (m *membership) saveAgain() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.unsaved && m.save() == nil
}
