package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"roster/client"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/load"
	"roster/integration/rig/require"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestMain(m *testing.M) { cluster.Main(m) }

// size is how much the benchmark does. Every run of the tests uses "tiny", which only
// shows that the benchmark works. ROSTER_BENCH selects "short", "full" or "large".
type size struct {
	name            string
	nodes           int
	clients         []int
	length          time.Duration
	kills, rounds   int
	batchClients    int
	changesPerBatch int
	// runs is how often the comparison with etcd measures each system.
	runs int
	// idle is how long the members are watched while nothing changes.
	idle time.Duration
}

func sizeOf(name string) size {
	switch name {
	case "large": // with so many agents, the processors have no time left for writers
		return size{name: name, nodes: 5000, rounds: 3, changesPerBatch: 128, runs: 3, idle: 10 * time.Second}
	case "full":
		return size{name, 1000, []int{1, 256, 1024}, 10 * time.Second, 20, 5, 16, 128, 3, 5 * time.Second}
	case "short":
		return size{name, 1000, []int{1, 256}, 3 * time.Second, 3, 2, 16, 128, 1, 2 * time.Second}
	default:
		return size{"tiny", 20, []int{1, 8}, 300 * time.Millisecond, 1, 1, 2, 16, 0, 300 * time.Millisecond}
	}
}

// rest is the pause before each change and each request for the status. It grows with the
// cluster, so that the work of one step does not delay the next one.
func (s size) rest() time.Duration { return time.Duration(100+s.nodes/2) * time.Millisecond }

func TestBenchMembersAsProcesses(t *testing.T) {
	require.Long(t)
	size := sizeOf(os.Getenv("ROSTER_BENCH"))
	size.nodes = setting(t, "ROSTER_BENCH_AGENTS", size.nodes)
	profile := "lan"
	if size.name == "tiny" {
		profile = "relaxed" // other tests use the processors too
	}
	figures := measure(t, size, profile)
	t.Logf("\n%s\nthree members and %d connected agents on this machine, without TLS, profile %s, fsync on, %s\n\n%s",
		Machine(), size.nodes, profile, size.name, Table(figures))
}

// measure starts three members and the agents, and returns all figures.
func measure(t *testing.T, size size, profile string) []Figure {
	t.Helper()
	c := cluster.New(t, cluster.Options{Plain: true, Profile: profile})
	var addresses []string
	for _, m := range c.Members {
		addresses = append(addresses, m.Address)
	}
	firstTerm := term(t, addresses)
	began := time.Now()
	fleet := load.NewFleet(addresses, size.nodes, load.Network{})
	defer fleet.Close()
	_, connected := awaitSets(t, fleet, 0, size.nodes)
	await.Within(t, 2*time.Minute, size.rest(), "every node is registered", func() error {
		status, err := getStatus(t, addresses, false)
		if err != nil {
			return err
		}
		up := 0
		for _, n := range status.GetNodes() {
			if n.GetState() == v1.NodeState_NODE_STATE_UP {
				up++
			}
		}
		if up != size.nodes {
			return errors.Join(fmt.Errorf("%d of %d nodes are up", up, size.nodes), fleet.LastError())
		}
		return nil
	})

	figures := []Figure{timeFigure("connect", fmt.Sprintf("%d agents connect and register", size.nodes), connected.Sub(began), "")}
	figures = append(figures, fanOut(t, addresses, fleet, size)...)
	figures = append(figures, idle(t, c, size.idle)...)
	figures = append(figures, newFigure("elections", "elections until then", "%.0f", float64(term(t, addresses)-firstTerm), ""))
	if len(size.clients) > 0 {
		figures = append(figures, writes(t, c, addresses, size)...)
	}
	if size.kills > 0 {
		figures = append(figures, kills(t, c, addresses, size)...)
	}
	return figures
}

// term returns the leader's Raft term.
func term(t *testing.T, addresses []string) (term uint64) {
	t.Helper()
	cluster.Until(t, time.Minute, "there is a leader", func() error {
		status, err := getStatus(t, addresses, false)
		term = status.GetTerm()
		return err
	})
	return term
}

// idle measures what all members use while nothing changes.
func idle(t *testing.T, c *cluster.Cluster, length time.Duration) []Figure {
	t.Helper()
	var cpu time.Duration
	var kib float64
	for _, m := range c.Members {
		cpu -= processorTime(t, m.PID())
	}
	pause.For(t.Context(), length) // the time that is measured
	for _, m := range c.Members {
		cpu, kib = cpu+processorTime(t, m.PID()), kib+kibibytes(t, m.PID(), "RssAnon")
	}
	return []Figure{
		newFigure("idle", "nothing changes: all members' share of one processor", "%.0f %%", 100*cpu.Seconds()/length.Seconds(), ""),
		newFigure("memory", "anonymous memory of all members", "%.0f MiB", kib/1024, ""),
	}
}

// awaitSets waits until every agent has a set with this many assignments. It returns when
// the first and the last agent received theirs.
func awaitSets(t *testing.T, fleet *load.Fleet, assignments, agents int) (first, last time.Time) {
	t.Helper()
	cluster.Until(t, 2*time.Minute, "every agent holds its set", func() error {
		var n int
		if n, first, last = fleet.Holding(assignments); n != agents {
			return errors.Join(fmt.Errorf("%d of %d agents", n, agents), fleet.LastError())
		}
		return nil
	})
	return first, last
}

// getStatus returns the status from any member.
func getStatus(t *testing.T, addresses []string, stale bool) (*v1.Status, error) {
	t.Helper()
	conn, err := client.New(client.Config{Members: addresses})
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // it made one call
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	response, err := v1.NewClusterServiceClient(conn).GetStatus(ctx, &v1.GetStatusRequest{Stale: stale})
	return response.GetStatus(), err
}

// fanOut adds services to every node's set, one in each round. It does not measure the
// first round.
func fanOut(t *testing.T, addresses []string, fleet *load.Fleet, size size) []Figure {
	t.Helper()
	conn, err := client.New(client.Config{Members: addresses})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }() // the rounds are over
	var toFirst, whole, spread []time.Duration
	for round := 1; round <= 1+size.rounds; round++ {
		name := fmt.Sprintf("round-%d", round)
		source := fmt.Sprintf("name: %s\npools:\n  - {name: all, services: [%s], all: true}\npolicy: {max_moving: 100%%}\n",
			name, strings.Join(load.FleetServices[:round], ", "))
		pause.For(t.Context(), size.rest()) // each measurement has a quiet machine
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		began := time.Now()
		_, err := v1.NewTopologyServiceClient(conn).ApplyTopology(ctx, &v1.ApplyTopologyRequest{
			RequestId: conn.RequestID(), Source: []byte(source), FileName: name + ".yaml", AllowStop: true,
		})
		cancel()
		if err != nil {
			t.Fatal(err)
		}
		first, last := awaitSets(t, fleet, round, size.nodes)
		if round > 1 { // the first placement waits for nodes that may still register
			toFirst, whole, spread = append(toFirst, first.Sub(began)), append(whole, last.Sub(began)), append(spread, last.Sub(first))
		}
		pause.For(t.Context(), size.rest()) // each measurement has a quiet machine
		await.Within(t, 2*time.Minute, size.rest(), name+" settles", func() error {
			status, err := getStatus(t, addresses, false)
			if err == nil && (!status.GetSettled() || status.GetTopology().GetName() != name) {
				err = fmt.Errorf("not settled: %v", reasons.Texts(status.GetSentences()))
			}
			return err
		})
	}
	return []Figure{
		timeFigure("first", "apply → first agent, median", percentile(toFirst, 50), ""),
		timeFigure("last", fmt.Sprintf("apply → last of %d simulated agents has received one more service, median", size.nodes),
			percentile(whole, 50), fmt.Sprintf("of %d; planning and proposing included", len(whole))),
		timeFigure("spread", "first agent → last agent, median", percentile(spread, 50), ""),
	}
}

// writes measures label updates.
func writes(t *testing.T, c *cluster.Cluster, addresses []string, size size) []Figure {
	t.Helper()
	var figures []Figure
	measure := func(key, what string, to []string, clients, batch int) {
		w, err := Write(to, clients, batch, size.nodes, size.length)
		if err != nil {
			t.Fatal(err)
		}
		if w.Done == 0 {
			t.Errorf("%s: nothing was acknowledged: %v", what, w.Err)
		}
		note := fmt.Sprintf("p50 %s, p99 %s", millis(percentile(w.Latency, 50)), millis(percentile(w.Latency, 99)))
		if w.Failed > 0 {
			note += fmt.Sprintf(", %d failed: %v", w.Failed, w.Err)
		}
		figures = append(figures, newFigure(key, what, "%.0f /s", w.PerSecond(), note))
	}
	leader := []string{c.Leader(time.Minute).Address}
	for _, clients := range size.clients {
		measure(fmt.Sprint("writes-", clients), fmt.Sprintf("label updates, %d clients, to the leader", clients), leader, clients, 1)
	}
	measure("any", fmt.Sprintf("label updates, %d clients, to any member", size.clients[len(size.clients)-1]), addresses, size.clients[len(size.clients)-1], 1)
	measure("batches", fmt.Sprintf("changes, %d in one request, %d clients", size.changesPerBatch, size.batchClients), leader, size.batchClients, size.changesPerBatch)
	return figures
}

// kills measures how long no write is acknowledged after the leader was killed.
func kills(t *testing.T, c *cluster.Cluster, addresses []string, size size) []Figure {
	t.Helper()
	var gaps []time.Duration
	for range size.kills {
		leader := c.Leader(time.Minute)
		p := startFastWriters(t, addresses)
		cluster.Until(t, time.Minute, "writes are acknowledged", func() error { return p.ackedSince(p.began, new(time.Time)) })
		killed := time.Now()
		leader.Kill()
		var at time.Time
		cluster.Until(t, time.Minute, "a write is acknowledged without the leader", func() error { return p.ackedSince(killed, &at) })
		gaps = append(gaps, at.Sub(killed))
		p.stop()
		leader.Start()
		cluster.Until(t, time.Minute, "the killed member caught up", func() error {
			now, err := getStatus(t, addresses, false)
			if err != nil {
				return err
			}
			own, err := getStatus(t, []string{leader.Address}, true)
			if err == nil && own.GetIndex() < now.GetIndex() {
				err = fmt.Errorf("at %d of %d", own.GetIndex(), now.GetIndex())
			}
			return err
		})
	}
	return []Figure{
		timeFigure("kill", "leader killed → next acknowledged write, p50", percentile(gaps, 50), fmt.Sprintf("of %d", len(gaps))),
		timeFigure("kill-worst", "leader killed → next acknowledged write, p99", percentile(gaps, 99), "the worst, where there are fewer than 100"),
	}
}

// fastWriters has writers with short timeouts, so that they find a new leader as soon as it
// exists.
type fastWriters struct {
	began  time.Time
	cancel context.CancelFunc
	group  sync.WaitGroup

	mu sync.Mutex
	// acks are the acknowledged writes, with the times when they were sent and
	// acknowledged.
	acks []ack
}

type ack struct{ sent, at time.Time }

func startFastWriters(t *testing.T, addresses []string) *fastWriters {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	p := &fastWriters{began: time.Now(), cancel: cancel}
	ids, err := client.New(client.Config{Members: addresses})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 4 * len(addresses) {
		conn, err := grpc.NewClient(addresses[i%len(addresses)], grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			t.Fatal(err)
		}
		p.group.Go(func() {
			defer func() { _ = conn.Close() }() // the writers have stopped
			api := v1.NewNodeServiceClient(conn)
			for n := 0; ctx.Err() == nil; n++ {
				sent := time.Now()
				call, cancel := context.WithTimeout(ctx, 5*time.Second)
				_, err := write(call, api, ids, i+n, 1, 1)
				cancel()
				if err != nil {
					timer := time.NewTimer(5 * time.Millisecond)
					select {
					case <-timer.C:
					case <-ctx.Done():
						timer.Stop()
					}
					continue
				}
				p.mu.Lock()
				p.acks = append(p.acks, ack{sent, time.Now()})
				p.mu.Unlock()
			}
		})
	}
	return p
}

// ackedSince finds the first acknowledged write that was sent after a time.
func (p *fastWriters) ackedSince(since time.Time, at *time.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range p.acks {
		if a.sent.After(since) && (at.IsZero() || a.at.Before(*at)) {
			*at = a.at
		}
	}
	if at.IsZero() {
		return fmt.Errorf("none")
	}
	return nil
}

func (p *fastWriters) stop() {
	p.cancel()
	p.group.Wait()
}
