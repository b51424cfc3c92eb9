package dev

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"roster/fsm/placement"
	"roster/fsm/topology"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Cluster is a running development cluster.
type Cluster struct {
	options  Options
	services []string
	ports    *ports
	members  []*member
	nodes    []*node
	demand   demand

	ctx    context.Context
	cancel context.CancelCauseFunc
	once   sync.Once
}

// Start runs members and agents. top names the services that the nodes need.
// Start returns when every member has a vote and every agent runs.
func Start(ctx context.Context, o Options, top *v1.Topology) (*Cluster, error) {
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	if err := o.Validate(); err != nil {
		return nil, err
	}
	topology.AddTasks(o.Nodes, top)
	c := &Cluster{options: o, services: servicesOf(top), ports: newPorts(), demand: demand{crowds: crowdsOf(top)}}
	// The cluster does not end with ctx, so that Close can end its parts in the
	// right order.
	c.ctx, c.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	if err := c.start(ctx); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context) error {
	if err := c.newMembers(); err != nil {
		return err
	}
	if err := c.newNodes(); err != nil {
		return err
	}
	if err := c.startMembers(ctx); err != nil {
		return err
	}
	for _, n := range c.nodes {
		if err := c.startNode(n); err != nil {
			return err
		}
	}
	return nil
}

// Addresses returns the members' API addresses.
func (c *Cluster) Addresses() []string {
	return slice.Map(c.members, func(m *member) string { return m.address })
}

// Failed returns a channel that is closed when a part of the cluster fails. Err
// returns the reason.
func (c *Cluster) Failed() <-chan struct{} { return c.ctx.Done() }

// Err returns the reason why the cluster ended.
func (c *Cluster) Err() error { return context.Cause(c.ctx) }

// Close stops the agents first, and then the members.
func (c *Cluster) Close() {
	c.once.Do(func() {
		for _, n := range c.nodes {
			_ = n.kill() // it fails if the node was already killed
		}
		for _, m := range c.members {
			m.end()
		}
		c.cancel(nil)
		c.ports.close()
	})
}

// Kill stops a node or a member abruptly.
func (c *Cluster) Kill(id string) error {
	return c.on(id, (*node).kill, (*member).kill)
}

// Revive starts a killed node or member again with its old data.
func (c *Cluster) Revive(id string) error {
	return c.on(id, c.startNode, c.startMember)
}

func (c *Cluster) on(id string, onNode func(*node) error, onMember func(*member) error) error {
	var known []string
	for _, n := range c.nodes {
		if n.id == id {
			return onNode(n)
		}
		known = append(known, n.id)
	}
	for _, m := range c.members {
		if m.name == id {
			return onMember(m)
		}
		known = append(known, m.name)
	}
	slices.SortFunc(known, placement.Compare)
	return fmt.Errorf("there is no node or member %q here: %s", id, strings.Join(known, ", "))
}
