package leader

import (
	"context"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/internal/render"
	"roster/internal/slice"
	"roster/proto/hostport"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

// A renderer tells the members when its balancer takes no clients. If its whole host is lost, it is silent. But so is
// a renderer that has merely stopped. So the leader then tries the balancer's ports.

const (
	// RendererInterval is how often the renderer of a balancer reports. Only news is written to the log.
	RendererInterval = 2 * time.Second
	rendererSilence  = 3 * RendererInterval
	connectWithin    = 2 * time.Second
	// testOpenEvery is the pause between tests of a balancer that answers. Each one reaches a mail server.
	testOpenEvery = time.Minute
)

// Renderers knows when each renderer last reported to this member as the leader. The zero value is ready for use,
// and safe for concurrent use.
type Renderers struct {
	mu    sync.Mutex
	heard map[string]time.Time
}

// Repeats notes a command that is a renderer's report. It reports whether the state has the same report, and is
// recent enough. now is the cluster's time.
func (r *Renderers) Repeats(state *fsm.State, env *storev1.Envelope, now time.Time) bool {
	report := env.GetCommand().GetReportRenderer()
	stored := slice.Find(state.Renderers(), (*v1.Renderer).GetName, report.GetName())
	if len(report.GetPorts()) == 0 || stored.GetActor() != env.GetCaller() {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.heard == nil {
		r.heard = map[string]time.Time{}
	}
	r.heard[report.GetName()] = time.Now()
	isRecent := now.Sub(stored.GetReportTime().AsTime()) < render.ReportEvery
	return isRecent && proto.Equal(stored, fsm.RendererAfter(stored, report, env.GetCaller(), stored.GetReportTime()))
}

// lastHeard returns when the renderers in a state have reported, and forgets all others.
func (r *Renderers) lastHeard(all []*v1.Renderer) map[string]time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.heard, func(name string, _ time.Time) bool { return slice.Find(all, (*v1.Renderer).GetName, name) == nil })
	return maps.Clone(r.heard)
}

// Dialer connects to a TCP address.
type Dialer func(ctx context.Context, address string) (net.Conn, error)

// TestBalancers tries the ports of the balancers whose renderers are silent, until ctx ends. dial may be nil.
func (l *Loop) TestBalancers(ctx context.Context, renderers *Renderers, dial Dialer) error {
	if dial == nil {
		dial = func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	}
	// known has when this leader first saw each renderer, and tested when its balancer last answered.
	known, tested := map[string]time.Time{}, map[string]time.Time{}
	for pause.For(ctx, 2*l.cfg.Tick) {
		all := l.cfg.Machine.State().Renderers()
		heard := renderers.lastHeard(all)
		var testing sync.WaitGroup
		for _, r := range all {
			name := r.GetName()
			if known[name].IsZero() {
				known[name] = time.Now()
			}
			isSilent := time.Since(moment.Later(known[name], heard[name])) >= rendererSilence
			answeredLately := r.GetTested() == v1.PortState_PORT_STATE_OPEN && time.Since(tested[name]) < testOpenEvery
			if addresses := addressesToTest(r); isSilent && !answeredLately && len(addresses) > 0 {
				tested[name] = time.Now()
				testing.Go(func() { l.testBalancer(ctx, r, addresses, dial) })
			}
		}
		testing.Wait()
	}
	return ctx.Err()
}

// addressesToTest returns the ports of a balancer that have been open.
func addressesToTest(r *v1.Renderer) (all []string) {
	for _, p := range r.GetPorts() {
		address := hostport.Join(p.GetHost(), p.GetPort())
		if p.GetHost() != "" && p.GetState() != v1.PortState_PORT_STATE_UNSPECIFIED && !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all
}

func (l *Loop) testBalancer(ctx context.Context, r *v1.Renderer, addresses []string, dial Dialer) {
	found := v1.PortState_PORT_STATE_UNREACHED
	// A firewall may keep members from some ports.
	if anyAnswers(ctx, addresses[:1], dial) || anyAnswers(ctx, addresses[1:], dial) {
		found = v1.PortState_PORT_STATE_OPEN
	}
	if found != r.GetTested() && ctx.Err() == nil {
		l.write(ctx, fsm.Command(&storev1.NoteBalancer{Name: r.GetName(), ReportTime: r.GetReportTime(), Tested: found}))
	}
}

func anyAnswers(ctx context.Context, addresses []string, dial Dialer) bool {
	ctx, cancel := context.WithTimeout(ctx, connectWithin)
	defer cancel()
	var answers atomic.Bool
	var dialling sync.WaitGroup
	for _, address := range addresses {
		dialling.Go(func() {
			if conn, err := dial(ctx, address); err == nil {
				answers.Store(true)
				_ = conn.Close()
			}
		})
	}
	dialling.Wait()
	return answers.Load()
}
