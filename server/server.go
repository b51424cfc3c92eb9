// Package server runs a member, which is one control-plane server. It owns the member's
// configuration, creates and connects the packages that do the work, and runs the
// leader's tasks while the member leads. Those packages must not import this one.
//
// Begin reading at New and Member.Run, then Member.lead.
package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"roster/client/identity"
	"roster/fsm"
	"roster/fsm/planner"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
	"roster/server/raftnode"
	"roster/server/reach"
	"roster/server/rpc"
	"roster/server/session"
	"roster/server/session/portwatch"
	"roster/server/status/survival"
	"roster/server/trust/accept"
	"roster/server/trust/authority"
)

// New opens a member's data folder and its ports. It returns an error if another
// process uses one of them. The member answers no requests before Run.
func New(cfg Config) (*Member, error) {
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	if cfg.Clock == nil {
		cfg.Clock = time.Now
	}
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	id, err := raftnode.Load(cfg.Dir)
	if err != nil {
		return nil, err
	}
	own := identity.In(cfg.Dir)
	ownAuthority := cfg.TLS.IsZero() && own.Exist()
	if ownAuthority {
		cfg.TLS = own
	}
	id = id.At(raftnode.Addresses{Raft: cfg.RaftAddress, API: cfg.Address})
	m := &Member{cfg: cfg, identity: id, machine: fsm.New(), log: cfg.Logger.With("member", id.Name), reach: reach.NewTable(), refusals: newRefusals()}
	m.expiry = authority.NewExpiryWatcher(m.machine, m.log)
	m.expiry.Note = m.noteCertificate
	if ownAuthority {
		m.expiry.Own = true
		m.trust.Store(own.TrustHash())
		m.signer = &authority.Signer{Dir: cfg.Dir, Machine: m.machine, Fresh: func(ctx context.Context) error { return m.leader.Fresh(ctx) }}
	}
	if err := m.open(); err != nil {
		m.closeOpened()
		return nil, err
	}
	return m, nil
}

// open creates the parts of the member in dependency order. It opens the data folder
// before the API port. If the member is already running, the error then says that the
// data folder is in use, which is more helpful than an error about the port.
func (m *Member) open() error {
	certs, err := m.certificates()
	if err != nil {
		return err
	}
	address := m.listenAddress(m.cfg.Listen, m.identity.Address)
	if !m.cfg.secure() {
		if err := m.mayLackCertificates(address); err != nil {
			return err
		}
	}
	if err := m.openRaft(certs); err != nil {
		return err
	}
	listen := m.cfg.Network.Listen
	if listen == nil {
		listen = func(address string) (net.Listener, error) { return net.Listen("tcp", address) }
	}
	if m.listener, err = listen(address); err != nil {
		return fmt.Errorf("listen for agents and clients on %s: %w: is another member running, or the port taken? (--listen)", address, err)
	}
	m.listener = portwatch.Listen(m.listener)
	if m.cfg.secure() {
		m.listener = accept.New(m.listener, m.log)
	}
	m.peers = rpc.NewPeers(certs.client)
	m.peers.Dial = m.cfg.Network.Dial
	if err := m.createServices(certs); err != nil {
		return err
	}
	return m.openPorts()
}

// openRaft opens the data folder and the Raft port.
func (m *Member) openRaft(certs certificates) (err error) {
	m.raft, err = raftnode.Open(raftnode.Config{
		Dir: m.cfg.Dir, Identity: m.identity, Machine: m.machine, Bind: m.listenAddress(m.cfg.RaftListen, m.identity.RaftAddress),
		ServerTLS: certs.raft, ClientTLS: certs.client, VerifyPeer: m.onlyMembers,
		ResolvePeer: m.raftAddress, Logger: m.log, Version: m.cfg.Version, Memory: m.cfg.Network.Raft,
		MaxSchema: m.cfg.MaxSchema, Profile: m.cfg.Profile, RoundTripMS: m.cfg.RoundTripMS,
		Unreached: m.unreached, Now: m.cfg.Clock,
	})
	if err != nil {
		return err
	}
	if m.storedPeers, err = m.raft.StoredPeers(); err != nil {
		m.log.Warn("the stored addresses of the other members cannot be read; the leader sends them again", "error", err)
	}
	if m.cfg.secure() {
		return m.raft.RememberCertificates()
	}
	return nil
}

// createServices creates the control loop, and everything that answers agents, clients and
// other members.
func (m *Member) createServices(certs certificates) (err error) {
	m.leader = rpc.NewLeaderClient(m.identity.ID, m.raft, m.machine, m.peers)
	m.leader.Clock = m.cfg.Clock
	m.ports = portwatch.New(m.machine.State, m.cfg.Network.Dial)
	m.hub, err = session.New(session.Config{
		Machine: m.machine, Proposer: m.leader, HasLeader: m.inContactWithLeader, Fresh: m.leader.Fresh,
		Heartbeat: m.cfg.Heartbeat, Logger: m.log, Ports: m.ports, Backends: &m.backends, Clock: m.cfg.Clock,
	})
	if err != nil {
		return err
	}
	m.loop = leader.New(leader.Config{
		Machine: m.machine, Proposer: rpc.Local{Raft: m.raft}, ReadIndex: m.raft.ReadIndex, Planner: &m.leader.Planner,
		Caller: m.uri(), Now: m.raft.Time, Timings: m.cfg.Timings, Quiet: m.cfg.Quiet, Logger: m.log,
		Tick: min(500*time.Millisecond, m.hub.Heartbeat()/2),
	})
	m.survival = survival.New(m.machine, m.survivability, m.log)
	m.recheck = identity.NewRecheck(certs.api)
	m.peer = &rpc.Peer{Self: m.identity.ID, Raft: m.raft, Leader: m.leader, Peers: m.peers, Table: m.reach, Recheck: m.recheckConnections}
	m.peer.Nightly = m.newNightly()
	m.services = rpc.Member{
		Self: m.identity.ID, Name: m.identity.Name, Leader: m.leader, Machine: m.machine, Raft: m.raft, Peers: m.peers, Hub: m.hub, Peer: m.peer, WithTimings: m.cfg.Timings.Over,
		Queries: rpc.NewQueryQueue(), Survival: m.survival.Of, NoteSurvival: m.survival.Note, Signer: m.signer, Expiry: m.expiry, Backends: &m.backends, Dev: m.cfg.Dev,
		OpenToHost: m.isOpenToHost(), ReadableKeys: m.readableKeys,
	}
	m.grpc = m.newAPIServer(certs.api, false)
	return nil
}

// survivability computes which losses of nodes a state would survive.
func (m *Member) survivability(state *fsm.State) *v1.Survival {
	return planner.Cluster(state, m.cfg.Timings.Over(state.Effective()), m.cfg.Clock()).Survivability()
}

// closeOpened closes what New opened before it failed.
func (m *Member) closeOpened() {
	m.web.close()
	if m.dns != nil {
		_ = m.dns.Close() // nothing was served
	}
	if m.listener != nil {
		_ = m.listener.Close() // nothing was served
	}
	if m.raft != nil {
		_ = m.raft.Close() // New returns the first error
	}
}

// Run serves until ctx ends or the member must stop. If the member leads, it hands over
// leadership first.
func (m *Member) Run(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	group, ctx := errgroup.WithContext(ctx)
	// Raft stops last, so that it can still write what the other parts propose while they
	// stop.
	raftCtx, stopRaft := context.WithCancel(context.WithoutCancel(ctx))
	defer stopRaft()
	raftDone := make(chan error, 1)
	go func() {
		raftDone <- m.raft.Run(raftCtx)
		stop() // no other part can work without Raft
	}()

	m.leaderSeen.load(m.cfg.Dir)
	for _, run := range []func(context.Context) error{
		m.serve, m.serveWeb, m.relay, m.updateOwnRecord, m.probeMembers, m.recheckRegularly, m.recordRefusals, m.replace, m.survival.Run,
		m.renewCertificate, m.keepRootCertificate, m.watchExpiry, m.markHost, m.ports.Run, m.serveDNS, m.followScaled, m.noteLeaders,
		m.peer.Nightly.Run,
		func(ctx context.Context) error { return m.backends.Run(ctx, m.machine) },
	} {
		group.Go(func() error { return run(ctx) })
	}
	group.Go(func() error { return m.raft.Lead(ctx, m.lead) })
	err := group.Wait()
	stopRaft()
	raftErr := <-raftDone
	m.peers.Close()
	if m.abandoned.Load() {
		return nil
	}
	for _, err := range []error{raftErr, err} {
		if err != nil && !errors.Is(err, context.Canceled) {
			return err
		}
	}
	return nil
}

// serve answers on the API port until ctx ends.
func (m *Member) serve(ctx context.Context) error {
	// Sessions do not end by themselves, so do not wait for them.
	defer context.AfterFunc(ctx, m.grpc.Stop)()
	switch err := m.grpc.Serve(m.listener); {
	case ctx.Err() != nil:
		return nil
	case err == nil || errors.Is(err, grpc.ErrServerStopped): // stopped by Abandon
		return context.Canceled
	default:
		return fmt.Errorf("serve on %s: %w", m.listener.Addr(), err)
	}
}

// Abandon ends Run at once, as if the process had died. The member does not hand over
// leadership.
func (m *Member) Abandon() {
	m.abandoned.Store(true)
	m.raft.Abandon()
	m.grpc.Stop()
}
