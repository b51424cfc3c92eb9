package rpc

import (
	"context"
	"maps"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/internal/slice"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/channel"
	"roster/server/raftnode"
	"roster/server/status"
)

// Contacts implements PeerService.
func (p *Peer) Contacts(context.Context, *peerv1.ContactsRequest) (*peerv1.ContactsResponse, error) {
	silent, leads := p.Raft.Silent()
	if !leads {
		return nil, toStatus(raftnode.ErrNotLeader)
	}
	answer := &peerv1.ContactsResponse{Conflicts: conflictsOf(p.Raft), RefusedNodes: p.refusedNodes()}
	for id, d := range silent {
		answer.Contacts = append(answer.Contacts, &peerv1.Contact{Member: id, SilentDuration: durationpb.New(d)})
	}
	return answer, nil
}

// refusedNodes returns the nodes whose agents any member refuses as too old. Only the leader knows them.
func (p *Peer) refusedNodes() []string {
	p.mu.Lock()
	liveness := p.liveness
	p.mu.Unlock()
	if liveness == nil {
		return nil
	}
	return liveness.RefusedNodes(time.Now())
}

// conflictsOf returns the processes that a member refused lately.
func conflictsOf(raft *raftnode.Node) []*peerv1.Conflict {
	return slice.Map(raft.Conflicts(), func(c raftnode.Conflict) *peerv1.Conflict {
		return &peerv1.Conflict{Member: c.Member, Address: c.Address, Epoch: c.Epoch, LostEntries: c.Lost}
	})
}

// contacts returns which members the leader hears, which of them lack committed
// entries, and which processes and agents were refused lately.
func (c *Cluster) contacts(ctx context.Context, leader string) (contacts map[string]status.Contact, conflicts []*peerv1.Conflict, refusedNodes []string) {
	contacts, conflicts, refusedNodes = c.ownContacts(), conflictsOf(c.Raft), c.Peer.refusedNodes()
	if contacts == nil {
		var answer *peerv1.ContactsResponse
		contacts, answer = c.contactsOf(ctx, leader)
		refusedNodes = answer.GetRefusedNodes()
		for _, one := range answer.GetConflicts() {
			if !slices.ContainsFunc(conflicts, func(own *peerv1.Conflict) bool { return proto.Equal(own, one) }) {
				conflicts = append(conflicts, one)
			}
		}
	}
	heard := slices.DeleteFunc(slices.Collect(maps.Keys(contacts)), func(id string) bool { return contacts[id].Silent })
	for id, applied := range c.haveApplied(ctx, c.Raft.AppliedIndex(), heard) {
		if !applied {
			contacts[id] = status.Contact{Behind: true}
		}
	}
	return contacts, conflicts, refusedNodes
}

// contactsOf asks the leader for its contacts, and also returns its whole answer. It returns nil after
// answersWithin, so that a slow leader does not delay the status.
func (c *Cluster) contactsOf(ctx context.Context, leader string) (map[string]status.Contact, *peerv1.ContactsResponse) {
	ctx, cancel := context.WithTimeout(ctx, answersWithin)
	defer cancel()
	var answer *peerv1.ContactsResponse
	err := c.Leader.withLeader(ctx, reads, func(ctx context.Context, peer peerv1.PeerServiceClient) (err error) {
		if peer == nil {
			answer, err = c.Peer.Contacts(ctx, &peerv1.ContactsRequest{})
		} else {
			answer, err = peer.Contacts(ctx, &peerv1.ContactsRequest{})
		}
		return err
	})
	if err != nil {
		return nil, nil
	}
	silent := map[string]time.Duration{}
	for _, contact := range answer.GetContacts() {
		silent[contact.GetMember()] = contact.GetSilentDuration().AsDuration()
	}
	return status.Heard(leader, silent), answer
}

// ownContacts returns the contacts of this member if it leads, and otherwise nil.
func (c *Cluster) ownContacts() map[string]status.Contact {
	if silent, leads := c.Raft.Silent(); leads {
		return status.Heard(c.Self, silent)
	}
	return nil
}

// reached returns which members answer this member. It is used while there is no leader.
// Members that have no record yet are judged by their answers to Raft vote requests.
func (c *Cluster) reached(ctx context.Context) map[string]status.Contact {
	known := slice.Map(c.Machine.State().Members(), (*v1.Member).GetId)
	out := status.Heard(c.Self, c.Raft.Unanswered())
	answered := c.haveApplied(ctx, 0, known, grpc.WaitForReady(true))
	for _, id := range known {
		_, answers := answered[id]
		out[id] = status.Contact{Silent: !answers}
	}
	return out
}

// unrecorded returns the members of the group whose records this member does not have
// yet.
func (c *Cluster) unrecorded() (out []*v1.Member) {
	for _, s := range c.Raft.Servers() {
		if c.Machine.State().Member(s.ID) == nil {
			m := &v1.Member{Id: s.ID, RaftAddress: s.Address}
			if s.ID == c.Self {
				m.Name = c.Name
			}
			out = append(out, m)
		}
	}
	return out
}

const (
	// answersWithin is how long a running member may take to answer.
	answersWithin = time.Second
	// appliesWithin is how long WaitApplied waits for the requested entry. A healthy member
	// needs a few milliseconds.
	appliesWithin = 700 * time.Millisecond
)

// WaitApplied implements PeerService.
func (p *Peer) WaitApplied(ctx context.Context, r *peerv1.WaitAppliedRequest) (*peerv1.WaitAppliedResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, appliesWithin)
	defer cancel()
	return &peerv1.WaitAppliedResponse{Applied: p.Raft.WaitApplied(ctx, r.GetIndex()) == nil}, nil
}

// haveApplied asks members whether they have applied an entry. The result lacks members
// that do not answer.
func (c *Cluster) haveApplied(ctx context.Context, index uint64, members []string, options ...grpc.CallOption) map[string]bool {
	ctx, cancel := context.WithTimeout(ctx, answersWithin)
	defer cancel()
	answers := channel.AskAll(members, func(id string) *peerv1.WaitAppliedResponse {
		if id == c.Self {
			return &peerv1.WaitAppliedResponse{Applied: true}
		}
		other, err := c.Peers.Client(c.Machine.State().Member(id).GetAddress())
		if err != nil {
			return nil
		}
		answer, _ := other.WaitApplied(ctx, &peerv1.WaitAppliedRequest{Index: index}, options...)
		return answer
	})
	applied := map[string]bool{}
	for i, id := range members {
		if answers[i] != nil {
			applied[id] = answers[i].GetApplied()
		}
	}
	return applied
}

// unavailable returns the members that could not vote now, sorted by id. They do not
// answer, or lack committed entries.
func (c *Cluster) unavailable(ctx context.Context, members []string) []string {
	// WaitForReady also gives a member that has just restarted time to answer.
	applied := c.haveApplied(ctx, c.Raft.AppliedIndex(), members, grpc.WaitForReady(true))
	return slices.DeleteFunc(slices.Sorted(slices.Values(members)), func(id string) bool { return applied[id] })
}
