package agent

import (
	"context"
	"slices"
	"sync"
	"time"

	"roster/agent/internal/decide"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// neededWithin limits how long the start of a daemon waits for the daemons that it needs.
// One of them may be broken or frozen, and the daemon can still do a part of its work.
const neededWithin = 15 * time.Second

// needs knows which daemons must run without a service. Each worker stores the state of
// its daemon here, and reads that of the others. The config has no cycle of needs.
type needs struct {
	held    *heldSet
	mu      sync.Mutex
	daemons map[string]*need
}

// need is the part of needs for one daemon.
type need struct {
	keepRunning     bool
	needs, neededBy []string
	// changed has one element if another daemon's state has changed.
	changed chan struct{}
	// observed is false until the first put.
	observed, runs, shouldRun bool
}

func newNeeds(daemons []*filev1.DaemonConfig, held *heldSet) *needs {
	n := &needs{held: held, daemons: make(map[string]*need)}
	for _, d := range daemons {
		n.daemons[nameOf(d)] = &need{keepRunning: d.GetKeepRunning() || d.GetDriver() == DriverExternal, needs: d.GetNeeds(), changed: make(chan struct{}, 1)}
	}
	for _, d := range daemons {
		for _, name := range d.GetNeeds() {
			n.daemons[name].neededBy = append(n.daemons[name].neededBy, nameOf(d))
		}
	}
	return n
}

// changed returns a channel that receives when the result of why may have changed.
func (n *needs) changed(daemon string) <-chan struct{} { return n.daemons[daemon].changed }

// put stores whether a daemon runs, and whether it should.
func (n *needs) put(daemon string, runs, shouldRun bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	d := n.daemons[daemon]
	if d.observed && d.runs == runs && d.shouldRun == shouldRun {
		return
	}
	d.observed, d.runs, d.shouldRun = true, runs, shouldRun
	for _, name := range d.needs {
		select {
		case n.daemons[name].changed <- struct{}{}:
		default:
		}
	}
}

// why says why a daemon must run without a service.
func (n *needs) why(daemon string) decide.Need {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.whyLocked(daemon)
}

func (n *needs) whyLocked(daemon string) (need decide.Need) {
	if n.daemons[daemon].keepRunning {
		return decide.Need{Why: "it has `keep_running`", Sure: true}
	}
	for _, name := range n.daemons[daemon].neededBy {
		// The other worker may not have seen the newest set yet.
		other := n.daemons[name]
		if sure := other.runs || other.shouldRun || n.starts(name) || n.whyLocked(name).Sure; sure || !other.observed && !need.Sure {
			need = decide.Need{Why: name + " needs it", Sure: sure}
		}
	}
	return need
}

// starts reports whether the held set makes a daemon run.
func (n *needs) starts(daemon string) bool {
	t, _ := n.held.taskOf(daemon)
	for _, asked := range t.Services {
		if asked.Wanted == v1.Wanted_WANTED_SERVING && !asked.Blocked.Forbids(asked.Wanted) {
			return true
		}
	}
	return false
}

// await waits until the daemons that a daemon needs are running, and reports whether it has waited.
// If Postfix gets a client before Dovecot runs, it refuses that port for a minute.
func (n *needs) await(ctx context.Context, daemon string) (waited bool) {
	ctx, cancel := context.WithTimeout(ctx, neededWithin)
	defer cancel()
	missing := func() bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		return slices.ContainsFunc(n.daemons[daemon].needs, func(name string) bool { return !n.daemons[name].runs })
	}
	waited = missing()
	for missing() && pause.For(ctx, decide.QuickProbe) {
	}
	return waited
}
