package server

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/proto/pause"
	"roster/server/rpc"
)

const (
	// replaceEvery is the pause between attempts to remove the replaced member.
	replaceEvery = 200 * time.Millisecond
	// replaceWithin is the timeout of one attempt.
	replaceWithin = 15 * time.Second
)

// replace removes the old member if this member joined as its replacement. It first waits
// until this member is a voter, so the cluster never has fewer voters than before.
func (m *Member) replace(ctx context.Context) error { return m.replaceMember(ctx, m.identity.Replaces) }

func (m *Member) replaceMember(ctx context.Context, old string) error {
	if old == "" {
		return nil
	}
	cluster := &rpc.Cluster{Member: m.services}
	logged := ""
	for ; ctx.Err() == nil; pause.For(ctx, replaceEvery) {
		if !slices.Contains(m.raft.Voters(), m.identity.ID) {
			continue
		}
		name := m.machine.State().Member(old).GetName()
		limited, cancel := context.WithTimeout(ctx, replaceWithin)
		_, err := cluster.Retire(limited, m.uri(), "", old)
		cancel()
		switch {
		case err == nil:
			m.log.Info("removed the replaced member", "replaced", old, "name", name)
			return nil
		case status.Code(err) == codes.NotFound:
			return nil // it was removed before
		case ctx.Err() == nil && err.Error() != logged:
			logged = err.Error()
			m.log.Warn("cannot remove the replaced member yet; retrying", "replaced", old, "name", name, "error", err)
		}
	}
	return nil
}
