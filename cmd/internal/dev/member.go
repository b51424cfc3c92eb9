package dev

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"roster/client"
	"roster/fsm"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
	"roster/server"
	"roster/server/raftnode"
)

// member is one member of the cluster, running or killed.
type member struct {
	name    string
	dir     string
	address string
	web     string
	raft    string

	mu   sync.Mutex
	run  *server.Member
	stop context.CancelFunc
	done chan struct{}
	// removed means that the member was permanently removed from the cluster.
	removed bool
}

const clusterName = "dev"

// newMembers chooses names, folders and addresses for the members.
func (c *Cluster) newMembers() error {
	for i := range c.options.Members {
		address, web, err := c.ports.member(i)
		if err != nil {
			return err
		}
		raftPort, err := c.ports.take()
		if err != nil {
			return err
		}
		name := fmt.Sprintf("m%d", i+1)
		c.members = append(c.members, &member{
			name: name, dir: filepath.Join(c.options.Dir, name), address: address, web: web, raft: loopback(raftPort),
		})
	}
	return nil
}

// startMembers starts the first member and adds the others. It returns when all
// have a vote.
func (c *Cluster) startMembers(ctx context.Context) error {
	first := c.members[0]
	_, err := raftnode.Init(first.dir, raftnode.InitOptions{
		ClusterName: clusterName, MemberName: first.name, RaftAddress: first.raft, Address: first.address,
		Profile: v1.TimingProfile_TIMING_PROFILE_RELAXED,
	})
	if err != nil {
		return err
	}
	if err := c.startMember(first); err != nil {
		return err
	}
	api, err := client.New(client.Config{Members: []string{first.address}, Logger: c.options.Logger})
	if err != nil {
		return err
	}
	defer func() { _ = api.Close() }() // no call is open any more
	for _, m := range c.members[1:] {
		if err := c.joinMember(ctx, api, m); err != nil {
			return fmt.Errorf("join member %s: %w", m.name, err)
		}
	}
	return nil
}

func (c *Cluster) joinMember(ctx context.Context, api *client.Client, m *member) error {
	id := raftnode.NewMemberID()
	answer, err := v1.NewClusterServiceClient(api).JoinMember(ctx, &v1.JoinMemberRequest{
		RequestId: api.RequestID(),
		Member:    &v1.Member{Id: id, Name: m.name, RaftAddress: m.raft, Address: m.address, MaxSchema: fsm.Schema, Version: c.options.Version},
	})
	if err != nil {
		return err
	}
	err = raftnode.PrepareJoin(m.dir, raftnode.Identity{
		ID: id, Name: m.name, ClusterID: answer.GetCluster().GetId(), ClusterName: answer.GetCluster().GetName(),
		RaftAddress: m.raft, Address: m.address, Profile: answer.GetCluster().GetProfile(), RoundTripMS: answer.GetCluster().GetRoundTripMs(),
	})
	if err != nil {
		return err
	}
	if err := c.startMember(m); err != nil {
		return err
	}
	return until(ctx, func() (bool, error) {
		list, err := v1.NewClusterServiceClient(api).ListMembers(ctx, &v1.ListMembersRequest{})
		return slices.ContainsFunc(list.GetMembers(), func(m *v1.Member) bool { return m.GetId() == id && m.GetVoter() }), err
	})
}

// startMember runs a member until it is killed or the cluster ends.
func (c *Cluster) startMember(m *member) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.run != nil {
		return fmt.Errorf("member %s runs already", m.name)
	}
	if m.removed {
		return fmt.Errorf("member %s was removed from the cluster: it does not come back", m.name)
	}
	config := server.Config{
		HTTPListen: m.web,
		Dir:        m.dir, Heartbeat: Heartbeat, Timings: Timings, Quiet: Quiet, Dev: true, Version: c.options.Version, Logger: c.options.Logger,
	}
	if m == c.members[0] {
		config.DNS = c.options.DNS
	}
	run, err := server.New(config)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(c.ctx)
	done := make(chan struct{})
	m.run, m.stop, m.done = run, cancel, done
	go func() {
		err := run.Run(ctx)
		close(done)
		switch {
		case err == nil || ctx.Err() != nil:
		case errors.Is(err, raftnode.ErrRemoved):
			// An operator removed the member. The rest of the cluster
			// continues.
			c.options.Logger.Info("member was removed", "member", m.name)
			m.leave(done)
		default:
			c.cancel(fmt.Errorf("member %s: %w", m.name, err))
		}
	}()
	return nil
}

// leave records that the member was removed, unless it was started again
// meanwhile.
func (m *member) leave(done chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.done == done {
		m.removed = true
		m.stop()
		m.run = nil
	}
}

// kill stops a member abruptly.
func (m *member) kill() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.run == nil {
		return fmt.Errorf("member %s is dead already", m.name)
	}
	m.run.Abandon()
	m.endLocked()
	return nil
}

// end stops a member properly.
func (m *member) end() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.run != nil {
		m.endLocked()
	}
}

func (m *member) endLocked() {
	m.stop()
	<-m.done
	m.run = nil
}

// until calls ok every 20 ms until it returns true or ctx ends.
func until(ctx context.Context, ok func() (bool, error)) error {
	for {
		done, err := ok()
		if done {
			return nil
		}
		if !pause.For(ctx, 20*time.Millisecond) {
			return errors.Join(ctx.Err(), err)
		}
	}
}
