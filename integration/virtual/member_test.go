package virtual

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"time"

	"roster/fsm"
	"roster/integration/rig/wire"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
	"roster/server"
	"roster/server/raftnode"
)

// member is a real member. Its disk remains when it stops.
type member struct {
	w                  *world
	name, dir          string
	address, raft, dns string
	wire               *wire.Host

	// id is empty while it has no data folder.
	id string
	// killed, stopped and cut count the steps that keep it so. The key of cut is a direction.
	killed, stopped int
	cut             map[string]int
	// clock is how far its wall clock is ahead.
	clock     time.Duration
	maxSchema uint32
	// seen is what the last observation found.
	seen judge.Member

	run  *server.Member // nil: it does not run
	stop func()
}

func newMember(w *world, name string) *member {
	m := &member{w: w, name: name, dir: filepath.Join(w.dir, name), wire: w.net.Host(name), maxSchema: w.story.Cluster.Schema, cut: map[string]int{}}
	m.address, m.raft, m.dns = m.wire.Address(7000), m.wire.Address(7001), m.wire.Address(53)
	return m
}

// hostHas reports whether the member runs on a mail host with one of these faults.
func (m *member) hostHas(faults ...fault) bool {
	return slices.ContainsFunc(m.w.hosts, func(h *host) bool { return h.Member == m.name && h.has(faults...) })
}

// loses reports whether its packets from or to the other members are dropped.
func (m *member) loses(direction string) bool {
	return m.cut[direction] > 0 || m.cut[story.Both] > 0 || m.hostHas(frozen)
}

// createMembers creates the members and joins them to one cluster.
func (w *world) createMembers() {
	first := w.members[0]
	identity, err := raftnode.Init(first.dir, raftnode.InitOptions{
		ClusterName: "virtual", MemberName: first.name, RaftAddress: first.raft, Address: first.address,
		Profile: v1.TimingProfile_TIMING_PROFILE_WAN, RoundTripMS: max(100, w.story.Cluster.RoundTrip),
	})
	must(err)
	w.change(func() { first.id = identity.ID })
	for _, m := range w.members[1:] {
		must(m.join(w.ctx, time.Minute))
	}
}

// join gives a member a new data folder, starts it, and waits for its vote.
func (m *member) join(ctx context.Context, within time.Duration) error {
	w, id := m.w, raftnode.NewMemberID()
	cluster := v1.NewClusterServiceClient(w.api)
	joined, err := call(ctx, within, cluster.JoinMember, &v1.JoinMemberRequest{
		RequestId: w.api.RequestID(), Member: &v1.Member{Id: id, Name: m.name, RaftAddress: m.raft, Address: m.address, MaxSchema: m.newestSchema()},
	})
	if err != nil {
		return err
	}
	c := joined.GetCluster()
	must(raftnode.PrepareJoin(m.dir, raftnode.Identity{
		ID: id, Name: m.name, ClusterID: c.GetId(), ClusterName: c.GetName(), RaftAddress: m.raft, Address: m.address,
		Profile: c.GetProfile(), RoundTripMS: c.GetRoundTripMs(), Epoch: c.GetEpoch(),
	}))
	w.change(func() { m.id = id })
	for end := time.Now().Add(within); time.Now().Before(end) && pause.For(ctx, 300*time.Millisecond); {
		list, _ := call(ctx, within, cluster.ListMembers, &v1.ListMembersRequest{}) // without an answer, it asks again
		if slices.ContainsFunc(list.GetMembers(), func(l *v1.Member) bool { return l.GetId() == id && l.GetVoter() }) {
			break
		}
	}
	return nil
}

// newestSchema returns its --max-schema. The operator raises one that is below the cluster's schema.
func (m *member) newestSchema() (schema uint32) {
	m.w.locked(func() {
		if schema = cmp.Or(m.maxSchema, fsm.Schema); m.w.state() != nil {
			schema = max(schema, m.w.state().Cluster().GetSchema())
		}
	})
	return schema
}

// follow starts or stops the member. The caller has the turn.
func (m *member) follow() {
	var run *server.Member
	var dead, absent bool
	m.w.locked(func() {
		run, dead, absent = m.run, m.killed > 0 || m.hostHas(poweredOff, killed), m.id == "" || m.stopped > 0
	})
	switch {
	case run == nil && !dead && !absent:
		m.start()
	case run != nil && (dead || absent):
		if dead {
			run.Abandon()
		}
		m.stop()
		m.w.raft.Drop(m.raft)
		m.w.locked(func() { m.run = nil })
	}
}

func (m *member) start() {
	w := m.w
	colleague, _, _ := net.SplitHostPort(w.colleague.Address(0))
	var notify []string
	if m != w.members[0] || w.story.Cluster.Seed%2 == 0 { // otherwise it learns of the secondary from the others
		notify = []string{w.outside.Address(53)}
	}
	w.locked(func() { w.memberStarted = time.Now() })
	run, err := server.New(server.Config{
		Dir: m.dir, Version: "virtual", MaxSchema: m.newestSchema(), Clock: m.now,
		DNS:     server.DNSConfig{Listen: m.dns, AllowTransfer: []string{"127.0.0.0/8"}, Notify: notify},
		Network: server.Network{Raft: w.raft, Listen: m.wire.Listen, Dial: m.dial, Users: map[string]string{colleague: "colleague"}},
	})
	if errors.Is(err, raftnode.ErrMaxSchema) {
		w.running.Go(m.dropMaxSchema)
		return
	}
	must(err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	w.locked(func() { m.run, m.stop = run, func() { cancel(); <-done } })
	w.running.Go(func() { w.record(ctx, run) })
	go func() {
		defer close(done)
		switch err := run.Run(ctx); {
		case errors.Is(err, raftnode.ErrMaxSchema):
			w.running.Go(m.dropMaxSchema)
		case err != nil:
			w.log.breaks("crash/member", "%s ends with: %v", m.name, err)
		}
	}()
}

// dropMaxSchema does what the error of a member advises whose flag is below the cluster's schema.
func (m *member) dropMaxSchema() {
	m.w.change(func() { m.w.disturbMembers(); m.stopped++ })
	time.Sleep(time.Second)
	m.w.change(func() { m.stopped--; m.maxSchema = 0 })
}

func (m *member) now() (now time.Time) {
	m.w.locked(func() { now = time.Now().Add(m.clock) })
	return now
}

// dial connects the member to another one, or to the port of a service.
func (m *member) dial(ctx context.Context, address string) (net.Conn, error) {
	if d := m.w.daemonAt(address); d != nil {
		return d.knock(ctx, m.name)
	}
	return m.wire.Dial(ctx, address)
}

// inMajority reports whether a member runs and reaches a majority. The world is locked.
func (m *member) inMajority() bool {
	reached, voters := 0, 0
	for _, other := range m.w.members {
		if other.id != "" {
			voters++
		}
		if other.run != nil && !m.w.net.IsCut(m.name, other.name) {
			reached++
		}
	}
	return m.run != nil && reached > voters/2
}

// leading returns the member that leads a majority, or nil. The world is locked.
func (w *world) leading() *member {
	for _, m := range w.members {
		if !m.inMajority() {
			continue
		}
		if id, ok := m.run.Leader(); ok && id == m.id {
			return m
		}
	}
	return nil
}

// agree notes if members that have applied the same entries have different states.
func (w *world) agree() {
	hashes := map[uint64][]byte{}
	for _, m := range w.members {
		if m.run == nil {
			continue
		}
		state := m.run.State()
		if before, known := hashes[state.Index()]; known && !bytes.Equal(before, state.Hash()) {
			w.log.breaks("log/members-differ", "members differ at index %d", state.Index())
		}
		hashes[state.Index()] = state.Hash()
	}
}

// disturbMembers tells the judge that a fault of a member begins or ends.
func (w *world) disturbMembers() { w.log.note(judge.Fact{Kind: judge.Disturbed}) }
