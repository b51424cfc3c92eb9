// Package announce tells the members from which addresses this host reaches the nodes, so that the nodes can trust
// a balancer and exempt a verifier. It also finds out which nodes are ready for a balancer.
//
// The package must not know how a daemon is set up, or print anything. Begin reading at Host.Announce.
package announce

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/internal/render"
	"roster/internal/slice"
	"roster/internal/thishost"
	"roster/proto/hostport"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// every is the pause between two reports. The members store only a change.
	every = 10 * time.Second
	// within limits one report.
	within = 10 * time.Second
)

// Host is a balancer's or a verifier's host.
type Host struct {
	// Source returns the address from which the host connects to an address, or "".
	Source func(address string) string
	// Addresses returns all that the host has now.
	Addresses func() []netip.Addr
	// Via has the public names through which it also reaches the nodes. If the host has such an address itself,
	// it connects from there.
	Via []string
}

// ThisHost returns the Host on which this process runs.
func ThisHost() Host { return Host{Source: render.ThisHost().Source, Addresses: thishost.Addresses} }

// Result is what the members know after a report.
type Result struct {
	// Trusted is false unless the host has joined as a balancer or a verifier.
	Trusted bool
	// Addresses are those that the nodes learn.
	Addresses []string
	// Traffic is from just before the report.
	Traffic *v1.Traffic
}

// Announce makes one report.
func (h Host) Announce(ctx context.Context, members grpc.ClientConnInterface) (Result, error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	backends, err := v1.NewBackendServiceClient(members).GetBackends(ctx, &v1.GetBackendsRequest{})
	if err != nil {
		return Result{}, err
	}
	answer, err := v1.NewHostServiceClient(members).ReportAddresses(ctx, &v1.ReportAddressesRequest{
		Sources: h.sources(backends), Own: slice.Map(h.Addresses(), netip.Addr.String),
	})
	isOlderMember := status.Code(err) == codes.Unimplemented || status.Code(err) == codes.PermissionDenied
	if err != nil && !isOlderMember {
		return Result{}, err
	}
	trusted := answer.GetKind() != v1.TokenKind_TOKEN_KIND_UNSPECIFIED
	return Result{Trusted: trusted, Addresses: answer.GetAddresses(), Traffic: backends.GetTraffic()}, nil
}

// Keep repeats the report until ctx ends, or until the members say that they do not trust this host.
func (h Host) Keep(ctx context.Context, members grpc.ClientConnInterface, log *slog.Logger) {
	wasTrusted, failed := false, false
	for ; ctx.Err() == nil; pause.For(ctx, every) {
		result, err := h.Announce(ctx, members)
		if err == nil && !result.Trusted {
			return
		}
		if err != nil && wasTrusted && !failed && ctx.Err() == nil {
			log.Warn("the nodes would not learn a new address of this host; trying again", "error", err)
		}
		wasTrusted, failed = wasTrusted || result.Trusted, err != nil
	}
}

// sources returns the addresses from which the host dials the nodes, sorted.
func (h Host) sources(backends *v1.GetBackendsResponse) (all []string) {
	hosts := make(map[string]bool)
	for _, name := range h.Via {
		hosts[name] = true
	}
	for _, b := range backends.GetTraffic().GetBackends() {
		for _, s := range b.GetServers() {
			for _, e := range s.GetEndpoints() {
				hosts[e.GetHost()] = true
			}
		}
	}
	var mu sync.Mutex
	var lookups sync.WaitGroup
	for host := range hosts {
		lookups.Go(func() {
			const anyPort = 25
			source := h.Source(hostport.Join(host, anyPort))
			mu.Lock()
			defer mu.Unlock()
			if source != "" && !slices.Contains(all, source) {
				all = append(all, source)
			}
		})
	}
	lookups.Wait()
	slices.Sort(all)
	return all
}
