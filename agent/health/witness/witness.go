// Package witness tests the ports of other nodes. Members cannot tell a dead host from a dead agent, so they ask
// a few agents whether the services of a silent node still answer.
//
// A firewall may never let this host reach a port. So each port is also tested while its agent is heard, and a
// missing answer is reported only if that has worked. The package decides nothing. Begin reading at [Witness.Run].
package witness

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/health/probe"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// answerWithin limits the test of a silent node, beside the time of its slowest answer. While the node is heard,
	// a test has greetsWithin, since a server may let a new client wait, as postscreen does.
	answerWithin = 2 * time.Second
	greetsWithin = 15 * time.Second
	// silentEvery is the pause between two tests of a silent node.
	silentEvery = 3 * time.Second
	// heardEvery is the pause for a node that is heard. Each test leaves lines in the log of its daemon.
	heardEvery = time.Hour
)

// Test returns nil if a port answers.
type Test func(context.Context, *v1.Endpoint) error

// Probe returns a Test that speaks the protocol of the service. This host is no trusted proxy, so it only
// connects to a port that expects a PROXY header.
func Probe() Test {
	prober := new(probe.Prober)
	return func(ctx context.Context, e *v1.Endpoint) error {
		if e.GetProxyProtocol() > 0 {
			e = &v1.Endpoint{Host: e.GetHost(), Port: e.GetPort()}
		}
		return prober.Check(ctx, e)
	}
}

// Witness tests the ports that members name. It is safe for concurrent use.
type Witness struct {
	test Test
	put  func(service string, results []*v1.PortTest)
	// lists has the newest list that Run has not taken yet.
	lists chan *v1.PortWatch

	mu    sync.Mutex
	ports map[serviceOn]*port
}

type serviceOn struct{ node, service string }

// port is one watched port. The lock of the Witness guards its results.
type port struct {
	*v1.WatchedPort
	stop context.CancelFunc
	answers
	// result is nil unless its node is silent, and a test has shown something.
	result *v1.PortTest
}

// answers says whether a port has ever answered this agent at its present address, and how long that took at most.
type answers struct {
	hasAnswered bool
	slowest     time.Duration
}

// New returns a witness that gives put all results for a service after each change. It starts nothing.
func New(test Test, put func(service string, results []*v1.PortTest)) *Witness {
	return &Witness{test: test, put: put, lists: make(chan *v1.PortWatch, 1), ports: map[serviceOn]*port{}}
}

// Hear takes a member's acknowledgement. It is for one goroutine, and does not block.
func (w *Witness) Hear(ack *v1.HeartbeatAck) {
	if ack.GetWatch() == nil {
		return
	}
	select {
	case <-w.lists:
	default:
	}
	w.lists <- ack.GetWatch()
}

// Run tests each port of the newest list until ctx ends.
func (w *Witness) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for {
		select {
		case list := <-w.lists:
			w.follow(ctx, list, &running)
		case <-ctx.Done():
			return
		}
	}
}

// follow begins the tests of the ports that are new or have changed, and ends those that the list lacks.
func (w *Witness) follow(ctx context.Context, list *v1.PortWatch, running *sync.WaitGroup) {
	w.mu.Lock()
	defer w.mu.Unlock()
	before := w.ports
	w.ports = map[serviceOn]*port{}
	for _, watched := range list.GetPorts() {
		key := serviceOn{watched.GetNode(), watched.GetEndpoint().GetService()}
		old := before[key]
		if old != nil && proto.Equal(old.WatchedPort, watched) {
			w.ports[key] = old
			continue
		}
		ctx, stop := context.WithCancel(ctx)
		p := &port{WatchedPort: watched, stop: stop}
		if old != nil && proto.Equal(old.GetEndpoint(), watched.GetEndpoint()) {
			p.answers = old.answers
		}
		w.ports[key] = p
		running.Go(func() { w.watch(ctx, p) })
	}
	for key, old := range before {
		if w.ports[key] == old {
			continue
		}
		old.stop()
		if old.result != nil {
			w.report(key.service)
		}
	}
}

// watch tests one port until ctx ends.
func (w *Witness) watch(ctx context.Context, p *port) {
	for tests := 1; ; tests++ {
		began := time.Now()
		answers := w.testOnce(ctx, p)
		if ctx.Err() != nil {
			return
		}
		wait := pause.Doubled(silentEvery, heardEvery, tests)
		if isKnown := w.record(p, answers, time.Since(began)); isKnown && p.GetSilent() {
			wait = silentEvery
		} else if isKnown {
			wait = heardEvery
		}
		if !pause.For(ctx, wait) {
			return
		}
	}
}

func (w *Witness) testOnce(ctx context.Context, p *port) bool {
	limit := greetsWithin
	if p.GetSilent() {
		limit = answerWithin + p.slowest // only this goroutine changes it
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return w.test(ctx, p.GetEndpoint()) == nil
}

// record stores the result of a test, and reports whether the port has ever answered.
func (w *Witness) record(p *port, answers bool, took time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if answers {
		p.hasAnswered, p.slowest = true, max(p.slowest, took)
	}
	isNews := p.result == nil || p.result.GetAnswers() != answers
	if p.GetSilent() && p.hasAnswered && isNews {
		p.result = &v1.PortTest{Node: p.GetNode(), Answers: answers}
		w.report(p.GetEndpoint().GetService())
	}
	return p.hasAnswered
}

// report passes on the results for a service. The caller holds the lock.
func (w *Witness) report(service string) {
	var results []*v1.PortTest
	for key, p := range w.ports {
		if key.service == service && p.result != nil {
			results = append(results, p.result)
		}
	}
	slices.SortFunc(results, func(a, b *v1.PortTest) int { return cmp.Compare(a.GetNode(), b.GetNode()) })
	w.put(service, results)
}
