package faults

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"roster/integration/rig/cluster"
	v1 "roster/proto/roster/v1"
)

// The leader is cut off from the other members. Clients and agents can still reach all
// members.
func TestTheLeaderIsInTheMinority(t *testing.T) {
	runScenario(t, scenario{runs: 20, slice: 1, fault: func(s *testbed) {
		leader := s.leader()
		fix := s.isolate(leader)
		s.note("it refused reads after", s.refusesReads(leader))
		s.load.Reaches(10)
		fix()
	}})
}

// isolate cuts a member off from the others, in both directions.
func (s *testbed) isolate(m *cluster.Member) (fix func()) {
	s.t.Helper()
	host, others := s.hosts[m.Name], s.hostsOf(s.others(m)...)
	fixes := []func(){host.Refuse("", others...)}
	for _, other := range others {
		fixes = append(fixes, other.Refuse("", host))
	}
	return func() {
		for _, fix := range fixes {
			fix()
		}
	}
}

// refusesReads returns how long a member without a quorum takes to refuse a read.
func (s *testbed) refusesReads(m *cluster.Member) time.Duration {
	s.t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+m.Address, grpc.WithTransportCredentials(credentials.NewTLS(s.tls)))
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = conn.Close() }() // the call is over
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	began := time.Now()
	for err == nil {
		_, err = v1.NewNodeServiceClient(conn).GetNode(ctx, &v1.GetNodeRequest{Id: "mail-1"})
	}
	if ctx.Err() != nil {
		s.t.Errorf("%s answered reads, or none, for a minute", m.Name)
	}
	return time.Since(began)
}
