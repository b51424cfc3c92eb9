// Package rpc implements the gRPC services of a member. It turns calls into commands
// and reads, sends both to the leader, and maps errors to gRPC codes. The guard in
// package auth checks each caller first.
//
// The package must not decide placements, or whether a node is alive. It owns the
// connections to other members, but no cluster state.
//
// Start reading at NewServer and Register. The files are named after the services. All writes go
// through LeaderClient.ProposeAll. Everything exported is safe for concurrent use.
package rpc

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	protobuf "google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/health"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/reflection"
	"google.golang.org/protobuf/proto"

	"roster/client"
	"roster/client/identity"
	"roster/fsm"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/reach"
	"roster/server/trust/auth"
)

// ServerConfig configures the gRPC server of a member.
type ServerConfig struct {
	// TLS is nil if the server has no certificates.
	TLS         *tls.Config
	ClusterName string
	// Secure means that callers have certificates, either here or at the HTTP port.
	Secure bool
	// Inner means that only this member's HTTP port calls the server, in memory.
	Inner   bool
	Machine *fsm.Machine
	// Member lets the server name the members, and follow the rules for a state that may be old.
	// It may be nil.
	Member *Member
	// CheckMemberCall is Member.CheckMemberCall. It may be nil.
	CheckMemberCall func(ctx context.Context, who identity.Identity, method string) error
	// LocalUsers is auth.Config.LocalUsers.
	LocalUsers map[string]string
	// Leaderless returns for how long this member has known no leader. It may be nil.
	Leaderless func() time.Duration
	// Refused is called for each refused call or connection. It may be nil.
	Refused func(who identity.Identity, what, source string)
	Logger  *slog.Logger
}

// NewServer returns the gRPC server with its limits, its keepalive and its access
// checks.
func NewServer(cfg ServerConfig) *grpc.Server {
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	guard := auth.New(auth.Config{
		ClusterName: cfg.ClusterName, Secure: cfg.TLS != nil || cfg.Secure, Inner: cfg.Inner, Logger: cfg.Logger,
		ClusterID:  func() string { return cfg.Machine.State().Cluster().GetId() },
		RevokedAt:  func(party string) time.Time { return cfg.Machine.State().RevokedAt(party) },
		Leaderless: cfg.Leaderless, LocalUsers: cfg.LocalUsers,
		Refused: cfg.Refused, CheckMemberCall: cfg.CheckMemberCall, AwaitState: cfg.Member.awaitState,
	})
	calls := interceptor{cfg.Machine, cfg.Logger}
	options := []grpc.ServerOption{
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}),
		grpc.MaxConcurrentStreams(4096),
		grpc.MaxRecvMsgSize(4 << 20),
		grpc.MaxHeaderListSize(16 << 10),
		grpc.ConnectionTimeout(5 * time.Second),
		grpc.ForceServerCodecV2(knownFields{encoding.GetCodecV2(protobuf.Name)}),
		grpc.WaitForHandlers(true),
		grpc.ReadBufferSize(4 << 10),
		grpc.WriteBufferSize(4 << 10),
		// With dynamic windows, gRPC would answer each heartbeat with a ping.
		grpc.StaticStreamWindowSize(64 << 10),
		grpc.StaticConnWindowSize(1 << 20),
		grpc.InTapHandle(guard.Tap),
		grpc.ChainUnaryInterceptor(guard.Unary, calls.unary),
		grpc.ChainStreamInterceptor(guard.Stream, calls.stream),
	}
	if cfg.Member != nil {
		options = append(options,
			grpc.ChainUnaryInterceptor(cfg.Member.nameMembers, cfg.Member.answerRead),
			grpc.ChainStreamInterceptor(cfg.Member.beginWatch))
	}
	if cfg.TLS != nil {
		options = append(options, grpc.Creds(auth.Credentials(cfg.TLS, cfg.Logger, cfg.Refused)))
	}
	return grpc.NewServer(options...)
}

// Register registers every service on a gRPC server.
func Register(s *grpc.Server, m Member) {
	cluster := &Cluster{Member: m}
	v1.RegisterTopologyServiceServer(s, &Topology{Member: m})
	v1.RegisterNodeServiceServer(s, &Nodes{Member: m, Members: cluster})
	v1.RegisterAssignmentServiceServer(s, &Assignments{Member: m})
	v1.RegisterEndpointServiceServer(s, &Endpoints{Member: m})
	v1.RegisterBackendServiceServer(s, &backendServer{Member: m})
	v1.RegisterHostServiceServer(s, &hostServer{Member: m})
	v1.RegisterVerifyServiceServer(s, &verifyServer{Member: m})
	v1.RegisterUserGroupServiceServer(s, &userGroupServer{Member: m})
	v1.RegisterClusterServiceServer(s, cluster)
	v1.RegisterDoctorServiceServer(s, &doctorServer{Member: m, cluster: cluster})
	v1.RegisterEventServiceServer(s, &Events{Member: m})
	v1.RegisterIncidentServiceServer(s, &incidentServer{Member: m})
	v1.RegisterPlanServiceServer(s, &Plans{Member: m})
	v1.RegisterFreezeServiceServer(s, &Freezes{Member: m})
	v1.RegisterQueueServiceServer(s, &Queues{Member: m})
	v1.RegisterRevocationServiceServer(s, &Revocations{Member: m})
	v1.RegisterUserServiceServer(s, &users{Member: m})
	v1.RegisterSafeModeServiceServer(s, &SafeMode{Member: m})
	v1.RegisterRolloutServiceServer(s, &Rollouts{Member: m})
	v1.RegisterModelServiceServer(s, &modelServer{Member: m})
	v1.RegisterWhatIfServiceServer(s, &WhatIf{Member: m, Members: cluster})
	v1.RegisterMaintenanceServiceServer(s, &maintenances{Member: m, members: MaintenanceMembers(m)})
	v1.RegisterAgentServiceServer(s, m.Hub)
	v1.RegisterAuthorityServiceServer(s, &Authorities{Member: m})
	v1.RegisterCertificateServiceServer(s, newCertificates(m))
	peerv1.RegisterPeerServiceServer(s, m.Peer)
	v1.RegisterLoadServiceServer(s, &loads{Member: m})
	peerv1.RegisterFigureServiceServer(s, &figures{Member: m})
	healthv1.RegisterHealthServer(s, healthServer{health.NewServer(), m})
	reflection.Register(s)
}

// healthServer answers NOT_SERVING while the member's disk hangs. Calls to such a member
// would wait for the disk, so clients repeat them on another member. For
// client.LeaderHealthService, it also answers NOT_SERVING while the member has no contact with a leader,
// or is catching up.
type healthServer struct {
	*health.Server
	member Member
}

// Check implements the gRPC health service.
func (h healthServer) Check(ctx context.Context, r *healthv1.HealthCheckRequest) (*healthv1.HealthCheckResponse, error) {
	switch {
	case h.member.Raft == nil:
	case h.member.Raft.DiskSlow(), r.GetService() == client.LeaderHealthService && !h.member.isCurrent():
		return &healthv1.HealthCheckResponse{Status: healthv1.HealthCheckResponse_NOT_SERVING}, nil
	case r.GetService() == client.LeaderHealthService:
		return &healthv1.HealthCheckResponse{Status: healthv1.HealthCheckResponse_SERVING}, nil
	}
	return h.Server.Check(ctx, r)
}

// knownFields is a codec that discards unknown protobuf fields in requests. Otherwise the
// Raft log and the state would keep those fields, and a caller could use them to store
// megabytes and bypass the size limits.
type knownFields struct{ encoding.CodecV2 }

// Unmarshal implements encoding.CodecV2.
func (knownFields) Unmarshal(data mem.BufferSlice, v any) error {
	m, ok := v.(proto.Message)
	if !ok {
		return fmt.Errorf("read a message into %T", v)
	}
	whole := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer whole.Free()
	return proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(whole.ReadOnlyData(), m)
}

// isCurrent reports whether this member has the newest state, and learns of changes.
func (m *Member) isCurrent() bool {
	if m.Raft.CatchingUp() {
		return false
	}
	if m.Peer == nil || m.Peer.Table == nil {
		return m.Raft.HearsLeader()
	}
	return reach.InContactWithLeader(m.Self, m.Raft, m.Peer.Table)
}
