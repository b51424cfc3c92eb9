package rpc

import (
	"net/netip"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"roster/client/identity"
	"roster/fsm"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/status/review"
	"roster/server/trust/party"
)

// A host that reports under another host's name hides the failures that this one sees. These checks
// run before a command is proposed, so they need no schema.

// refuseHostName returns why a viewer's token gets no certificate for a name, or nil. source is the
// caller's address. The host that reports under it may join again.
func refuseHostName(state *fsm.State, name, source string, now time.Time) *storev1.Refusal {
	asked := party.Host(state, name).URI()
	for _, r := range state.Renderers() {
		live := !party.RendererSilent(r, now) && !party.RendererRevoked(state, r)
		if r.GetActor() == asked && live && !joinedFrom(state, name, source) {
			return nameTaken(reasons.New(reasons.RendererExists, "name", r.GetName(), "identity", asked))
		}
	}
	for _, v := range state.Verifiers() {
		if v.GetActor() == asked && review.Broken(v, now) == nil && !joinedFrom(state, name, source) {
			return nameTaken(reasons.New(reasons.VerifierExists, "verifier", v.GetName(), "identity", asked))
		}
	}
	return nil
}

// joinedFrom reports whether the host with a name has last joined from an address. Loopback names no
// host, because all callers of a local proxy have it.
func joinedFrom(state *fsm.State, name, source string) bool {
	network, _, _ := strings.Cut(source, "/")
	ip, err := netip.ParseAddr(network)
	if err != nil || ip.IsLoopback() || ip.IsUnspecified() {
		return false
	}
	return party.HostJoin(state, name).GetMessage().GetArgs()["address"] == source
}

// refuseRendererName returns why a caller may not begin to report under a name, or nil. A host that has
// joined with a token may take any name but that of another such host. Apply protects names in use.
func refuseRendererName(state *fsm.State, name string, caller identity.Identity) *storev1.Refusal {
	owner := party.Host(state, name)
	isHost := caller.Role == identity.Viewer && strings.HasPrefix(caller.Name, identity.HostPrefix)
	inUse := slice.Find(state.Renderers(), (*v1.Renderer).GetName, name) != nil
	if !isHost || caller == owner || inUse {
		return nil
	}
	joined := party.HostJoin(state, name)
	if joined == nil || state.RevokedAt(owner.Party()).After(joined.GetTime().AsTime()) {
		return nil
	}
	return nameTaken(reasons.New(reasons.RendererOfOtherHost, "name", name, "party", owner.Party()))
}

func nameTaken(why *v1.Reason) *storev1.Refusal {
	return &storev1.Refusal{Code: uint32(codes.AlreadyExists), Reason: why}
}
