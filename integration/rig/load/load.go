// Package load sends calls to a cluster while a test breaks it: writes with request ids
// through the Go client, and linearizable reads through every member. At the end it
// checks the answers that the clients got. It owns its clients and their history. It
// must not know what the test breaks. A Fleet adds the load of many agents.
//
// Each node's label `count` has one writer, which sets it to 1, 2, 3 and so on. A
// Load belongs to one test; its methods may be called from several goroutines.
package load

import (
	"context"
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"
	"time"

	"roster/client"
	"roster/integration/rig/await"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// writeBound bounds one call of a writer, which then sends the same request again.
	writeBound = 30 * time.Second
	// readBound bounds one read.
	readBound = 5 * time.Second
	// endBound is how long the last writes and reads may take.
	endBound = 2 * time.Minute
	// repeatEvery is how often a writer repeats an old request: after each fifth write.
	repeatEvery = 5
	// rest is the time between two calls of a client. Members and load share the same
	// processors.
	rest = 5 * time.Millisecond

	label = "count"
)

// Config describes the cluster.
type Config struct {
	// Members are the API addresses.
	Members []string
	TLS     *tls.Config
	// Nodes are registered nodes. Each gets a writer.
	Nodes []string
}

// Load is a running load.
type Load struct {
	t         testing.TB
	config    Config
	registers []*register
	stop      context.CancelFunc
	// abandon also ends the calls in progress.
	abandon context.CancelFunc
	group   sync.WaitGroup
}

// Start starts a load. It returns when each writer has had an answer.
func Start(t testing.TB, config Config) *Load {
	t.Helper()
	calls, abandon := context.WithCancel(context.Background())
	ctx, stop := context.WithCancel(calls)
	l := &Load{t: t, config: config, stop: stop, abandon: abandon}
	t.Cleanup(func() { abandon(); l.group.Wait() })
	for _, node := range config.Nodes {
		first, err := l.final(node)
		if err != nil {
			t.Fatalf("read the label of %s: %v", node, err)
		}
		l.registers = append(l.registers, newRegister(node, first))
	}
	for _, r := range l.registers {
		api := l.client(config.Members...)
		l.group.Go(func() {
			defer func() { _ = api.Close() }() // no call is in progress
			l.write(ctx, calls, api, r)
		})
	}
	for i, member := range config.Members {
		api := l.client(member)
		l.group.Go(func() {
			defer func() { _ = api.Close() }() // no call is in progress
			l.read(ctx, api, i)
		})
	}
	l.Reaches(1)
	return l
}

func (l *Load) client(members ...string) *client.Client {
	l.t.Helper()
	api, err := client.New(client.Config{Members: members, TLS: l.config.TLS})
	if err != nil {
		l.t.Fatal(err)
	}
	return api
}

// write sends writes until ctx ends. The last write may go on until calls ends.
func (l *Load) write(ctx, calls context.Context, api *client.Client, r *register) {
	nodes := v1.NewNodeServiceClient(api)
	var before *v1.UpdateNodeRequest
	var index uint64
	for value := r.first + 1; ctx.Err() == nil; value++ {
		request := &v1.UpdateNodeRequest{RequestId: api.RequestID(), Id: r.node, SetLabels: map[string]string{label: strconv.Itoa(value)}}
		called := r.now()
		answer, ok := r.send(calls, nodes, request)
		r.wrote(value, called, ok)
		if !ok {
			return
		}
		if value%repeatEvery == 0 && before != nil {
			if again, ok := r.send(calls, nodes, before); ok && again.GetIndex() != index {
				r.repeated()
			}
		}
		before, index = request, answer.GetIndex()
		pause.For(ctx, rest) // the pace of a client
	}
}

// send sends a request until it is acknowledged.
func (r *register) send(ctx context.Context, nodes v1.NodeServiceClient, request *v1.UpdateNodeRequest) (*v1.UpdateNodeResponse, bool) {
	for ctx.Err() == nil {
		call, cancel := context.WithTimeout(ctx, writeBound)
		answer, err := nodes.UpdateNode(call, request)
		cancel()
		if err == nil {
			return answer, true
		}
		r.failed(err)
		pause.For(ctx, rest) // the pace of a client
	}
	return nil, false
}

// read sends reads to one member, which may be a follower.
func (l *Load) read(ctx context.Context, api *client.Client, number int) {
	nodes := v1.NewNodeServiceClient(api)
	for ctx.Err() == nil {
		r := l.registers[rand.IntN(len(l.registers))]
		called, least := r.beginRead()
		call, cancel := context.WithTimeout(ctx, readBound)
		answer, err := nodes.GetNode(call, &v1.GetNodeRequest{Id: r.node})
		cancel()
		if err == nil {
			r.read(number, called, least, valueOf(answer))
		} else if ctx.Err() == nil {
			r.failed(err)
		}
		pause.For(ctx, rest) // the pace of a client
	}
}

func valueOf(answer *v1.GetNodeResponse) int {
	value, _ := strconv.Atoi(answer.GetNode().GetLabels()[label]) // 0 before the first write
	return value
}

// final reads a label through any member, after the load has ended.
func (l *Load) final(node string) (int, error) {
	api := l.client(l.config.Members...)
	defer func() { _ = api.Close() }() // it made one call
	ctx, cancel := context.WithTimeout(context.Background(), endBound)
	defer cancel()
	answer, err := v1.NewNodeServiceClient(api).GetNode(ctx, &v1.GetNodeRequest{Id: node})
	return valueOf(answer), err
}

// Reaches waits until each writer has had this many more writes acknowledged.
func (l *Load) Reaches(more int) {
	l.t.Helper()
	var targets []int
	for _, r := range l.registers {
		targets = append(targets, r.acknowledged()+more)
	}
	await.Within(l.t, endBound, rest, "writes are acknowledged", func() error {
		for i, r := range l.registers {
			if now := r.acknowledged(); now < targets[i] {
				return fmt.Errorf("%s: %d of %d; the last failed call: %v", r.node, now, targets[i], r.lastError()) //nolint:errorlint // it may be nil
			}
		}
		return nil
	})
}

// End stops the load and checks it. The cluster must have a leader.
func (l *Load) End() Verdict {
	l.t.Helper()
	l.stop()
	timer := time.AfterFunc(endBound, l.abandon)
	l.group.Wait()
	timer.Stop()
	var all Verdict
	for _, r := range l.registers {
		final, err := l.final(r.node)
		if err != nil {
			l.t.Errorf("read the label of %s at the end: %v", r.node, err)
			continue
		}
		all = all.And(r.verify(final))
	}
	return all
}
