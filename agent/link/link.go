// Package link connects an agent to its cluster. It keeps a session with one member, sends heartbeats and
// renews the agent's certificate. It accepts and stores sets, and derives a goal for each daemon from the
// newest one. It must not know drivers, or how a report is made.
//
// Begin reading at Link.Run. Only set_version.go knows how epochs and generations are ordered.
package link

import (
	"context"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/credentials"

	"roster/agent/host/tick"
	"roster/agent/link/setfile"
	"roster/client"
	"roster/client/identity"
	v1 "roster/proto/roster/v1"
)

// Config describes the agent to its link.
type Config struct {
	// These fields are those of the agent's config.
	Node, Dir, Version string
	Members            []string
	TLS                identity.Files
	Heartbeat          time.Duration
	Dial               func(ctx context.Context, address string) (net.Conn, error)
	Logger             *slog.Logger

	// These fields are sent in each Hello. Process is a random id: a copied data folder has the same
	// instance id, but never the same process id.
	Claims          *v1.NodeClaims
	Capability      uint32
	Process, BootID string
	// HostMembers replaces the search for the members on this host, if Dial is set.
	HostMembers []string

	Ticks   *tick.Clock
	Reports Reports
	// Probed is closed when Reports has the result of each service's first probe.
	Probed <-chan struct{}
	// Figures returns the figures for the reports of a heartbeat.
	Figures func([]*v1.ServiceReport) *v1.Figures
	// Welcomed and Acknowledged pass on the answers of members.
	Welcomed     func(*v1.Welcome)
	Acknowledged func(*v1.HeartbeatAck)
	// OnState is agent.Config.OnLinkState.
	OnState func(state string)
}

func (c Config) observes() bool { return c.Claims.GetMode() == v1.AgentMode_AGENT_MODE_OBSERVE }

// Reports has the content of the heartbeats.
type Reports interface {
	// Heartbeat returns the next one. Due has an element while that must not wait for its interval.
	Heartbeat() *v1.Heartbeat
	Due() <-chan struct{}
	// PutHost changes the parts that are about the whole host.
	PutHost(change func(*v1.Heartbeat))
	// Begin is called before any worker sees a set. It gets the services that the set restarts, and the
	// serial of the newest goal before it.
	Begin(set *v1.AssignmentSet, restarts []string, serial uint64)
}

// Link is the connection of one agent to its cluster.
type Link struct {
	cfg         Config
	log         *slog.Logger
	credentials credentials.TransportCredentials
	// instance is the random id of the data folder.
	instance   string
	held       *HeldSet
	inbox      inbox
	membership *membership
	// claimsChanged has one element if the claims may differ from those of the session.
	claimsChanged chan struct{}
	// headers has the last headerClaim for each daemon.
	headers sync.Map
	// balancerPort is nil before ClaimBalancerPort.
	balancerPort atomic.Pointer[string]

	// renewal renews the certificate. It is nil unless the certificate files are those in
	// the data folder. renewals counts the renewals.
	renewal  *client.Renewal
	renewals atomic.Uint64

	// reachedDirectly means that a session was opened without a proxy.
	reachedDirectly atomic.Bool
}

// New returns a link. It reads the agent's certificate, and starts nothing.
func New(cfg Config) (l *Link, err error) {
	l = &Link{
		cfg: cfg, log: cfg.Logger, inbox: make(inbox, 1), claimsChanged: make(chan struct{}, 1),
		held:       newHeldSet(cfg.Claims.GetServices(), cfg.observes()),
		membership: &membership{configured: cfg.Members, loopbackOnly: cfg.TLS.IsZero(), path: filepath.Join(cfg.Dir, setfile.Name)},
	}
	if l.credentials, err = l.newCredentials(); err != nil {
		return nil, err
	}
	l.renewal = l.newRenewal()
	return l, nil
}

// Held returns the holder of the newest set.
func (l *Link) Held() *HeldSet { return l.held }

// Run keeps the link until ctx ends. instance is the id of the data folder. The first session opens when
// awaitReports has returned.
func (l *Link) Run(ctx context.Context, instance string, awaitReports func(context.Context)) {
	l.instance = instance
	var wait sync.WaitGroup
	defer wait.Wait()
	wait.Go(func() { l.acceptSets(ctx) })
	if l.renewal != nil {
		wait.Go(func() { l.renewal.Run(ctx) })
	}
	looked := make(chan struct{})
	wait.Go(func() { (&hostMembers{link: l}).watch(ctx, looked) })
	awaitReports(ctx)
	<-looked // the first heartbeat must not take a member off the node's record
	l.keepSession(ctx)
}
