package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// These values are those of Roster's simulated agents.
const (
	connecting = 64
	heartbeat  = 2 * time.Second
	startTime  = 300 * time.Millisecond
)

// valueSize is the size of a node's record, of its set and of its report.
const valueSize = 200

// value returns a record, a set or a report. Its first byte is the round.
func value(round int) []byte { return bytes.Repeat([]byte{byte(round)}, valueSize) }

func key(folder string, node int) []byte { return fmt.Appendf(nil, "/%s/node-%d", folder, node+1) }

// fleet has agents that do with etcd what Roster's agents do: they register, show that they
// are alive, receive their sets and report.
type fleet struct {
	agents   int
	connects chan struct{}

	mu sync.Mutex
	// received has, by round and agent, when the set arrived. Round 0 is the first session.
	received map[int]map[int]time.Time
	reported map[int]map[int]bool
	err      error // of the last session that ended
}

// startFleet distributes agents over the members. They run until ctx ends.
func startFleet(ctx context.Context, addresses []string, agents int) *fleet {
	f := &fleet{agents: agents, connects: make(chan struct{}, connecting), received: map[int]map[int]time.Time{}, reported: map[int]map[int]bool{}}
	for node := range agents {
		go func() {
			for turn := node; ctx.Err() == nil; turn++ {
				err := f.session(ctx, addresses[turn%len(addresses)], node)
				f.mu.Lock()
				f.err = err
				f.mu.Unlock()
				time.Sleep(100*time.Millisecond + rand.N(200*time.Millisecond))
			}
		}()
	}
	return f
}

func (f *fleet) session(ctx context.Context, address string, node int) error {
	conn := dial(address, grpc.WithStaticStreamWindowSize(64<<10), grpc.WithStaticConnWindowSize(64<<10),
		grpc.WithReadBufferSize(4<<10), grpc.WithWriteBufferSize(4<<10))
	defer conn.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	kv, leases := pb.NewKVClient(conn), pb.NewLeaseClient(conn)
	f.connects <- struct{}{}
	renewals, err := leases.LeaseKeepAlive(ctx) // returns once it is connected
	<-f.connects
	if err != nil {
		return err
	}
	lease, err := leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 60})
	if err != nil {
		return err
	}
	if _, err := kv.Put(ctx, &pb.PutRequest{Key: key("nodes", node), Value: value(0), Lease: lease.GetID()}); err != nil {
		return err
	}
	rounds, ended := make(chan int), make(chan error, 1)
	go func() { ended <- f.watch(ctx, conn, node, rounds) }()
	beat, started := time.NewTicker(heartbeat), time.NewTimer(patience)
	started.Stop()
	for round := 0; err == nil; {
		select {
		case round = <-rounds:
			started.Reset(startTime)
		case <-started.C:
			// A busy member lets writes time out. Roster's members repeat such a report too.
			if err = until(func(ctx context.Context) error {
				_, err := kv.Put(ctx, &pb.PutRequest{Key: key("reports", node), Value: value(round)})
				return err
			}); err == nil {
				note(f, f.reported, round, node, true)
			}
		case <-beat.C:
			if err = renewals.Send(&pb.LeaseKeepAliveRequest{ID: lease.GetID()}); err == nil {
				_, err = renewals.Recv()
			}
		case err = <-ended:
		}
	}
	return err
}

// watch records when the sets of a node arrive, and passes on their rounds.
func (f *fleet) watch(ctx context.Context, conn *grpc.ClientConn, node int, rounds chan<- int) error {
	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	if err != nil {
		return err
	}
	create := &pb.WatchCreateRequest{Key: key("sets", node)}
	if err := stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}); err != nil {
		return err
	}
	for round := 0; ; {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		for _, event := range response.GetEvents() {
			round = int(event.Kv.Value[0])
		}
		note(f, f.received, round, node, time.Now())
		select {
		case rounds <- round:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// note stores the first value of an agent in a round.
func note[T any](f *fleet, in map[int]map[int]T, round, node int, v T) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if in[round] == nil {
		in[round] = make(map[int]T, f.agents)
	}
	if _, known := in[round][node]; !known {
		in[round][node] = v
	}
}

// await waits until all agents have reported in a round. It returns when the first and the
// last of them received their sets.
func (f *fleet) await(round int) (first, last time.Time, err error) {
	err = until(func(context.Context) error {
		f.mu.Lock()
		defer f.mu.Unlock()
		if n := len(f.reported[round]); n < f.agents {
			return errors.Join(fmt.Errorf("%d of %d agents have reported", n, f.agents), f.err)
		}
		var times []time.Time
		for _, at := range f.received[round] {
			times = append(times, at)
		}
		first, last = slices.MinFunc(times, time.Time.Compare), slices.MaxFunc(times, time.Time.Compare)
		return nil
	})
	return first, last, err
}

// change gives every agent a new set. All transactions are ready before the time begins,
// and go to the leader at once.
func (f *fleet) change(c *cluster, round, batch int) (began, first, last time.Time, err error) {
	leader, err := c.leader()
	if err != nil {
		return began, first, last, err
	}
	conn := dial(c.addresses[leader])
	defer conn.Close()
	var sets []*pb.RequestOp
	for node := range f.agents {
		sets = append(sets, put(key("sets", node), value(round)))
	}
	began = time.Now()
	var group sync.WaitGroup
	chunks := slices.Collect(slices.Chunk(sets, batch))
	errs := make([]error, len(chunks))
	for i, chunk := range chunks {
		group.Go(func() {
			errs[i] = until(func(ctx context.Context) error {
				_, err := pb.NewKVClient(conn).Txn(ctx, &pb.TxnRequest{Success: chunk})
				return err
			})
		})
	}
	group.Wait()
	if err = errors.Join(errs...); err == nil {
		first, last, err = f.await(round)
	}
	return began, first, last, err
}

func put(key, value []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key, Value: value}}}
}
