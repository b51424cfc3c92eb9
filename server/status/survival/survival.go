// Package survival computes in the background which losses of nodes the cluster would survive, so
// that status can show the answer at once. It decides when the answer is computed
// again. Package whatif computes what remains after a loss. Package survival must not
// know commands, callers or connections.
//
// Begin reading at Cache.Run. Everything exported is safe for concurrent use.
package survival

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"sync/atomic"
	"time"

	"roster/fsm"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
	"roster/server/channel"
)

const (
	// quietPeriod is how long the inputs must stay unchanged before the answer is computed.
	quietPeriod = 5 * time.Second
	// pauseFactor is how long to pause after a computation, as a multiple of the time that it
	// took. The members need the CPU for more urgent work.
	pauseFactor = 9
)

// Cache stores the newest answer.
type Cache struct {
	machine *fsm.Machine
	compute func(*fsm.State) *v1.Survival
	log     *slog.Logger
	newest  atomic.Pointer[answer]
	lastKey atomic.Pointer[stateKey]
}

// stateKey caches the key of the last state, since every status request needs the key.
type stateKey struct {
	state *fsm.State
	key   string
}

// answer is the result for one key.
type answer struct {
	key      string
	survival *v1.Survival
}

// New returns an empty cache. It calls compute only for states that have a topology.
func New(machine *fsm.Machine, compute func(*fsm.State) *v1.Survival, log *slog.Logger) *Cache {
	return &Cache{machine: machine, compute: compute, log: log}
}

// Of returns which losses the cluster would survive in a state. It returns nil if that
// is not known yet, or if there is no topology.
func (c *Cache) Of(state *fsm.State) *v1.Survival {
	known := c.newest.Load()
	if known == nil || known.key != c.key(state) {
		return nil
	}
	return known.survival
}

// Note stores an answer that a caller has computed itself.
func (c *Cache) Note(state *fsm.State, survival *v1.Survival) {
	if key := c.key(state); key == c.key(c.machine.State()) {
		c.newest.Store(&answer{key, survival})
	}
}

// Run computes the answer after its inputs have changed, and have then stayed the same for
// quietPeriod. It runs until ctx ends. It compares whole states, so it misses no change.
func (c *Cache) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		changed := c.machine.Changed()
		key := c.key(c.machine.State())
		if known := c.newest.Load(); known != nil && known.key == key {
			channel.Wait(ctx, changed)
			// Pause, since thousands of changes per second must not each recompute the key.
			pause.For(ctx, quietPeriod)
			continue
		}
		pause.For(ctx, quietPeriod)
		if state := c.machine.State(); ctx.Err() == nil && c.key(state) == key {
			began := time.Now()
			c.refresh(ctx, state, key)
			pause.For(ctx, pauseFactor*time.Since(began))
		}
	}
	return ctx.Err()
}

// refresh computes the answer and stores it. If ctx ends first, it returns at once, and
// the answer is discarded.
func (c *Cache) refresh(ctx context.Context, state *fsm.State, key string) {
	found := make(chan *v1.Survival, 1)
	go func() {
		var survival *v1.Survival
		defer func() {
			if p := recover(); p != nil {
				// The answer is only displayed, so a panic must not stop the member.
				c.log.Error("cannot compute which losses the cluster survives", "panic", p)
			}
			found <- survival
		}()
		if state.Effective() != nil {
			survival = c.compute(state)
		}
	}()
	select {
	case <-ctx.Done():
	case survival := <-found:
		c.newest.Store(&answer{key, survival})
	}
}

// key identifies everything that the answer depends on: the input of plans, which
// services are ready where, their grades, which nodes hold data, and which fences work.
func (c *Cache) key(state *fsm.State) string {
	if known := c.lastKey.Load(); known != nil && known.state == state {
		return known.key
	}
	h := sha256.New()
	write := func(words ...string) {
		for _, w := range words {
			_, _ = io.WriteString(h, w+"\x00") // a hash never returns an error
		}
	}
	write(strconv.FormatUint(state.PlanningIndex(), 10))
	for _, n := range state.Nodes() {
		write("node", n.GetId())
		write(n.GetLocalData()...)
		if r := node.Users(n); r != nil {
			write("fence", fmt.Sprint(health.CanFence(n), r.GetFenceTests(), n.GetUserGroups() > 0)) // fmt sorts the map
		}
		for _, claim := range n.GetClaims().GetServices() {
			if outlook := health.Of(n, claim.GetName()).Outlook; outlook != health.Good {
				write("grade", claim.GetName(), outlook.String())
			}
		}
		for _, a := range n.GetAssignments() {
			if node.CountsForFloor(n, a.GetService()) {
				write("ready", a.GetService())
			}
		}
	}
	for _, t := range state.UserTables() {
		write("users", t.GetStore(), strconv.FormatBool(t.GetRecovering()))
		for _, host := range t.GetHosts() {
			if host.GetFenceFailures() > 0 && !host.GetOff() {
				write("not fenced", host.GetNode())
			}
		}
	}
	key := hex.EncodeToString(h.Sum(nil)[:16])
	c.lastKey.Store(&stateKey{state, key})
	return key
}
