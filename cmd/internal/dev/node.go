package dev

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"roster/agent"
	"roster/agent/daemon"
	"roster/agent/daemon/builtin"
	"roster/cmd/internal/mailbox"
	"roster/fsm/topology"
	"roster/internal/mail/background"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// node is one simulated mail host, running or killed. It has an agent and small
// servers.
type node struct {
	id      string
	dir     string
	claims  *v1.NodeClaims
	daemons []*filev1.DaemonConfig
	// balancer is the agent's port for load balancers on this host.
	balancer *filev1.BalancerConfig
	mail     *mailbox.Server

	mu   sync.Mutex
	stop context.CancelFunc
	done chan struct{}
}

// mailServices are the services that a node can run, unless the file of nodes
// says otherwise.
var mailServices = []string{"imap", "jmap", "smtp-inbound", "smtp-outbound", "webdav"}

func (c *Cluster) newNodes() error {
	store := mailbox.NewStore()
	for _, like := range c.options.Nodes {
		claims := cmp.Or(proto.CloneOf(like.GetClaims()), &v1.NodeClaims{})
		if len(claims.GetServices()) == 0 {
			for _, s := range c.services {
				claims.Services = append(claims.Services, &v1.ServiceClaim{Name: s})
			}
		}
		daemons, err := c.daemons(claims.GetServices())
		if err != nil {
			return err
		}
		port, err := c.ports.take()
		if err != nil {
			return err
		}
		c.nodes = append(c.nodes, &node{
			id: like.GetId(), dir: filepath.Join(c.options.Dir, "agent-"+like.GetId()), claims: claims, daemons: daemons,
			balancer: &filev1.BalancerConfig{Listen: loopback(port), Allow: []string{"127.0.0.0/8"}},
			mail:     mailbox.NewServer(store),
		})
	}
	return nil
}

// daemons returns the daemons of one node. The options or the file of nodes say
// which services share a daemon. Each other service has its own.
func (c *Cluster) daemons(services []*v1.ServiceClaim) ([]*filev1.DaemonConfig, error) {
	var daemons []*filev1.DaemonConfig
	for _, s := range services {
		config := &filev1.ServiceConfig{Name: s.GetName()}
		if !slices.Contains(background.All(), s.GetName()) {
			port, err := c.ports.take()
			if err != nil {
				return nil, err
			}
			config.Endpoints = []*filev1.EndpointConfig{{Host: "127.0.0.1", Port: uint32(port), Path: httpPaths[s.GetName()]}}
		}
		name, mode := s.GetDaemon(), s.GetChangeMode()
		switch {
		case c.options.Daemon == Shared:
			name, mode = "all", changeModes[c.options.ChangeMode]
		case name == "":
			name, mode = s.GetName(), v1.ChangeMode_CHANGE_MODE_LIVE
		}
		d := slice.Find(daemons, (*filev1.DaemonConfig).GetName, name)
		if d == nil {
			d = &filev1.DaemonConfig{Name: name, Driver: agent.DriverBuiltin, ChangeMode: mode}
			daemons = append(daemons, d)
		}
		d.Services = append(d.Services, config)
	}
	return daemons, nil
}

// httpPaths has the path of each service that uses HTTP.
var httpPaths = map[string]string{"jmap": "/.well-known/jmap", "webdav": mailbox.FilesPath}

// servicesOf returns the services that the nodes need: the five usual ones, and
// others that the topology names.
func servicesOf(t *v1.Topology) []string {
	services := slices.Clone(mailServices)
	for _, s := range topology.Effective(t).GetServices() {
		if !slices.Contains(services, s.GetName()) {
			services = append(services, s.GetName())
		}
	}
	return services
}

// startNode runs a node's agent until it is killed or the cluster ends.
func (c *Cluster) startNode(n *node) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.stop != nil {
		return fmt.Errorf("node %s runs already", n.id)
	}
	drivers, load := make(map[string]daemon.Driver), nodeDemand{&c.demand, n.id}
	for _, d := range n.daemons {
		spec := daemon.Spec{Name: d.GetName()}
		for _, s := range d.GetServices() {
			endpoints := slice.Map(s.GetEndpoints(), func(e *filev1.EndpointConfig) *v1.Endpoint { return &v1.Endpoint{Host: e.GetHost(), Port: e.GetPort()} })
			spec.Services = append(spec.Services, &v1.ServiceClaim{Name: s.GetName(), ChangeMode: d.GetChangeMode(), Endpoints: endpoints})
		}
		servers, err := builtin.New(spec)
		if err != nil {
			return err
		}
		servers.SetStartDelay(c.options.StartDelay)
		servers.ServeWith(n.mail.Serve)
		drivers[d.GetName()] = mailDaemon{Driver: servers, server: n.mail, nodeDemand: load}
	}
	a, err := agent.New(agent.Config{
		Node: n.id, Dir: n.dir, Members: c.Addresses(), Claims: n.claims, Daemons: n.daemons, Version: c.options.Version,
		Drivers: drivers, Balancer: n.balancer, Figures: load.figures, Logger: c.options.Logger.With("node", n.id),
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(c.ctx)
	done := make(chan struct{})
	n.stop, n.done = cancel, done
	go func() {
		defer close(done)
		err := a.Run(ctx)
		if err != nil && ctx.Err() == nil {
			c.cancel(fmt.Errorf("agent of %s: %w", n.id, err))
		}
	}()
	return nil
}

// kill stops a node abruptly, with its agent and its servers.
func (n *node) kill() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.stop == nil {
		return fmt.Errorf("node %s is dead already", n.id)
	}
	n.stop()
	<-n.done
	n.stop = nil
	return nil
}
