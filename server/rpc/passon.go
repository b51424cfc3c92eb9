package rpc

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"roster/client"
	v1 "roster/proto/roster/v1"
	"roster/server/channel"
	"roster/server/trust/auth"
)

// A call that is passed on names its first caller, and that caller's last revocation as far as it is known.
const (
	partyKey   = "roster-passed-for"
	revokedKey = "roster-passed-revoked"
)

// passOn returns the answer of a member that is current, or nil.
func (m *Member) passOn(ctx context.Context, method string, request auth.ReadRequest) proto.Message {
	other := m.currentMember(ctx)
	if other == nil {
		return nil
	}
	party := auth.Caller(ctx).Party()
	onward := metadata.NewOutgoingContext(ctx, metadata.Pairs(
		client.OwnStateKey, "true", partyKey, party, revokedKey, m.Machine.State().RevokedAt(party).UTC().Format(time.RFC3339Nano)))
	answer := newAnswer(method)
	var header metadata.MD
	if other.Invoke(onward, method, request, answer, grpc.Header(&header)) != nil {
		return nil // this member's own answer or error is as good
	}
	if request.GetStale() || isStaleStatus(answer) {
		_ = grpc.SetHeader(ctx, metadata.MD{client.AgeHeader: header.Get(client.AgeHeader)}) // it fails only outside a call
	}
	if response, isStatus := answer.(*v1.GetStatusResponse); isStatus && response.GetStatus() != nil {
		// `roster member leave` removes the member in answered_by, so that must be the one that was called.
		response.Status.PassedOnTo, response.Status.AnsweredBy = response.GetStatus().GetAnsweredBy(), m.Self
		response.AllowedCalls = auth.AllowedCalls(ctx)
	}
	return answer
}

// knowsNewerRevocation reports whether a call was passed on by a member that could not check its caller, since it
// lacks the caller's last revocation.
func (m *Member) knowsNewerRevocation(ctx context.Context) bool {
	party, revoked := metadata.ValueFromIncomingContext(ctx, partyKey), metadata.ValueFromIncomingContext(ctx, revokedKey)
	if len(party) != 1 || len(revoked) != 1 {
		return false
	}
	known, err := time.Parse(time.RFC3339Nano, revoked[0])
	return err != nil || m.Machine.State().RevokedAt(party[0]).After(known)
}

// newAnswer returns an empty answer of a method that this server has.
func newAnswer(method string) proto.Message {
	name := protoreflect.FullName(strings.ReplaceAll(strings.TrimPrefix(method, "/"), "/", "."))
	found, _ := protoregistry.GlobalFiles.FindDescriptorByName(name) // generated code has registered both
	answer, _ := protoregistry.GlobalTypes.FindMessageByName(found.(protoreflect.MethodDescriptor).Output().FullName())
	return answer.New().Interface()
}

// currentMember returns a connection to the first other member that says that it is current, or nil.
func (m *Member) currentMember(ctx context.Context) *grpc.ClientConn {
	ctx, cancel := context.WithTimeout(ctx, answersWithin)
	defer cancel()
	first := make(chan *grpc.ClientConn, 1)
	var checks sync.WaitGroup
	for _, address := range m.otherAddresses() {
		other, err := m.Peers.connect(address)
		if err != nil {
			continue
		}
		checks.Go(func() {
			answer, _ := healthv1.NewHealthClient(other.conn).Check(ctx, &healthv1.HealthCheckRequest{Service: client.LeaderHealthService})
			if answer.GetStatus() == healthv1.HealthCheckResponse_SERVING {
				channel.Offer(first, other.conn)
				cancel()
			}
		})
	}
	checks.Wait()
	close(first)
	return <-first
}

// otherAddresses returns the API addresses of the other members. The state may be too old to have them,
// so those on the disk count too.
func (m *Member) otherAddresses() []string {
	stored, _ := m.Raft.StoredPeers() // without that file, the state must do
	all := slices.Collect(maps.Values(stored))
	for _, other := range m.Machine.State().Members() {
		if other.GetId() != m.Self {
			all = append(all, other.GetAddress())
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
