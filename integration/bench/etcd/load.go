package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// mostConnections limits how many connections the clients open, as in package bench.
const mostConnections = 64

// load runs clients that set labels of nodes, one request after the other. It returns the
// acknowledged changes per second.
func load(address string, clients, batch int, w work) (float64, error) {
	var kvs []pb.KVClient
	for range min(clients, mostConnections) {
		conn := dial(address)
		defer conn.Close()
		kvs = append(kvs, pb.NewKVClient(conn))
	}
	var done atomic.Int64
	var group sync.WaitGroup
	errs := make([]error, clients)
	began := time.Now()
	for i := range clients {
		group.Go(func() {
			for n := i; time.Since(began) < w.Length; n += clients {
				// A transaction may name each key only once.
				if errs[i] = write(context.Background(), kvs[i%len(kvs)], n, batch, max(w.Agents, batch)); errs[i] == nil {
					done.Add(int64(batch))
				}
			}
		})
	}
	group.Wait()
	if done.Load() == 0 {
		return 0, fmt.Errorf("nothing was acknowledged: %w", errs[0])
	}
	return float64(done.Load()) / time.Since(began).Seconds(), nil
}

func write(ctx context.Context, kv pb.KVClient, n, batch, nodes int) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if batch == 1 {
		_, err = kv.Put(ctx, &pb.PutRequest{Key: key("labels", n%nodes), Value: fmt.Append(nil, n)})
		return err
	}
	txn := &pb.TxnRequest{}
	for i := n * batch; i < (n+1)*batch; i++ {
		txn.Success = append(txn.Success, put(key("labels", i%nodes), fmt.Append(nil, i)))
	}
	_, err = kv.Txn(ctx, txn)
	return err
}

// A member of etcd loses a write that it forwarded to a dead leader, and answers only after
// seconds. So each try has its own goroutine, and the next one does not wait for it.
const tryEvery = 5 * time.Millisecond

// killLeader returns the time from the kill to the first acknowledged write that was sent
// after it. Then it starts the member again.
func killLeader(c *cluster) (time.Duration, error) {
	leader, err := c.leader()
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var others []pb.KVClient
	for i, address := range c.addresses {
		if i == leader {
			continue
		}
		conn := dial(address)
		defer conn.Close()
		others = append(others, pb.NewKVClient(conn))
		if err := until(func(ctx context.Context) error { return write(ctx, pb.NewKVClient(conn), 0, 1, 1) }); err != nil {
			return 0, err
		}
	}
	killed := time.Now()
	c.kill(leader)
	acknowledged, tries := make(chan time.Duration, 1), time.Tick(tryEvery)
	for n := 0; ; n++ {
		select {
		case <-tries:
			go func() {
				if write(ctx, others[n%len(others)], n, 1, 1) == nil {
					select {
					case acknowledged <- time.Since(killed):
					default:
					}
				}
			}()
		case gap := <-acknowledged:
			return gap, c.start(leader)
		case <-ctx.Done():
			return 0, errors.New("no write was acknowledged without the leader")
		}
	}
}
