package rpc

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client/identity"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/server/rpc/rpcerror"
	"roster/server/status"
	"roster/server/trust/auth"
)

// Reach implements PeerService.
func (p *Peer) Reach(ctx context.Context, r *peerv1.ReachRequest) (*peerv1.ReachResponse, error) {
	if _, err := p.ownRecord(ctx, r.GetMember()); err == nil {
		p.Table.Reported(r.GetMember(), Unreached(r.GetUnreached()), time.Now())
	}
	leader, _ := p.Raft.Leader()
	return &peerv1.ReachResponse{Member: p.Self, Unreached: p.Report(), Leader: leader, Secondaries: p.DNS.Report(), Setup: p.ownSetup()}, nil
}

// Report returns which members this one cannot reach.
func (p *Peer) Report() (out []*peerv1.Unreached) {
	for member, lasting := range p.Table.Of(p.Self, time.Now()) {
		out = append(out, &peerv1.Unreached{Member: member, Duration: durationpb.New(lasting)})
	}
	return out
}

// Unreached converts a report to a map by member id.
func Unreached(report []*peerv1.Unreached) map[string]time.Duration {
	out := map[string]time.Duration{}
	for _, u := range report {
		out[u.GetMember()] = u.GetDuration().AsDuration()
	}
	return out
}

// maxLocateAddresses is how many addresses Locate tries.
const maxLocateAddresses = 2

// Locate implements PeerService.
func (p *Peer) Locate(ctx context.Context, r *peerv1.LocateRequest) (*peerv1.LocateResponse, error) {
	record, err := p.ownRecord(ctx, r.GetMember())
	if err != nil {
		return nil, err
	}
	return &peerv1.LocateResponse{
		Address:     firstWorking(ctx, r.GetAddresses(), func(address string) bool { return p.isAt(ctx, record, address) }),
		RaftAddress: firstWorking(ctx, r.GetRaftAddresses(), func(address string) bool { return p.Raft.RunAt(ctx, r.GetMember(), address) != "" }),
	}, nil
}

// firstWorking returns the first of a caller's addresses that works, or an empty string.
func firstWorking(ctx context.Context, addresses []string, works func(string) bool) string {
	for _, address := range addresses[:min(len(addresses), maxLocateAddresses)] {
		if address = dialAddress(ctx, address); address != "" && works(address) {
			return address
		}
	}
	return ""
}

// isAt reports whether a member answers at an address, with its own certificate.
func (p *Peer) isAt(ctx context.Context, member *v1.Member, address string) bool {
	other, err := p.Peers.connect(address)
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, answersWithin)
	defer cancel()
	// Connect at once, even if a previous attempt failed a moment ago. While a connection starts, this call
	// would read a map that gRPC writes, which can end the program.
	if other.conn.GetState() == connectivity.TransientFailure {
		other.conn.ResetConnectBackoff()
	}
	var there peer.Peer
	answer, err := other.Reach(ctx, &peerv1.ReachRequest{}, grpc.WaitForReady(true), grpc.Peer(&there))
	if err != nil || answer.GetMember() != member.GetId() {
		return false
	}
	secure, ok := there.AuthInfo.(credentials.TLSInfo)
	if !ok {
		return true // without certificates
	}
	who, err := identity.FromCertificate(secure.State.PeerCertificates[0])
	return err == nil && who.Name == member.GetName()
}

// dialAddress returns a caller's listen address as others can dial it. If the caller
// listens on all addresses of its host, the address that the call came from is used.
func dialAddress(ctx context.Context, listen string) string {
	host, port, err := net.SplitHostPort(listen)
	if err != nil {
		return ""
	}
	if ip, err := netip.ParseAddr(cmp.Or(host, "::")); err != nil || !ip.IsUnspecified() {
		return listen
	}
	from, ok := peer.FromContext(ctx)
	if !ok {
		return ""
	}
	if host, _, err = net.SplitHostPort(from.Addr.String()); err != nil {
		return ""
	}
	return net.JoinHostPort(host, port)
}

// Announce implements PeerService. A member can change only its own addresses.
func (p *Peer) Announce(ctx context.Context, r *peerv1.AnnounceRequest) (*peerv1.AnnounceResponse, error) {
	record, err := p.ownRecord(ctx, r.GetMember())
	if err != nil {
		return nil, err
	}
	moved := proto.CloneOf(record)
	moved.Address, moved.RaftAddress = r.GetAddress(), r.GetRaftAddress()
	if proto.Equal(record, moved) {
		return &peerv1.AnnounceResponse{}, nil
	}
	// A copy of a data folder must not take the member's place.
	if run := p.Raft.RunAt(ctx, record.GetId(), record.GetRaftAddress()); run != "" && run != r.GetRun() {
		return nil, rpcerror.New(codes.FailedPrecondition, rpcerror.NodeTaken, "another process runs as member %s at %s: stop it first", record.GetName(), record.GetRaftAddress())
	}
	_, err = p.Leader.writeOnce(ctx, &storev1.PutMember{Member: moved})
	return &peerv1.AnnounceResponse{}, err
}

// ownRecord returns a member's record, and an error if the caller is not that member.
func (p *Peer) ownRecord(ctx context.Context, member string) (*v1.Member, error) {
	record := p.Leader.machine.State().Member(member)
	if record == nil {
		return nil, rpcerror.New(codes.NotFound, rpcerror.NotFound, "this member does not know member %q", member)
	}
	return record, auth.CheckMember(ctx, record.GetName())
}

// runs reports whether this member can reach the given member at its API address.
func (c *Cluster) runs(member string) bool {
	return c.Peer.Table.Reached(member, []string{c.Self}, time.Now())
}

// unreachedBy returns which members cannot reach a member, as status and lists show it.
func (c *Cluster) unreachedBy(member string) (out []*v1.UnreachedBy) {
	by := c.Peer.Table.By(member, time.Now())
	for _, id := range slices.Sorted(maps.Keys(by)) {
		if by[id] >= status.SilentAfter {
			out = append(out, &v1.UnreachedBy{Member: id, Duration: durationpb.New(by[id].Truncate(time.Second))})
		}
	}
	return out
}
