package agent

import (
	"context"
	"errors"
	"os"
	"time"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

// inbox passes sets from a session to acceptSets. It holds one set: a newer set replaces
// one that was not read yet.
type inbox chan *v1.AssignmentSet

func (b inbox) put(set *v1.AssignmentSet) {
	for {
		select {
		case b <- set:
			return
		default:
		}
		select {
		case waiting := <-b:
			if replaces(waiting, set) {
				set = waiting
			}
		default:
		}
	}
}

// saveEvery is the pause before a failed write to the data folder is repeated.
const saveEvery = 5 * time.Second

// acceptSets handles new sets until ctx ends.
func (a *Agent) acceptSets(ctx context.Context) {
	again := time.Tick(saveEvery)
	for {
		select {
		case <-ctx.Done():
			return
		case <-again:
			if a.membership.saveAgain() {
				a.log.Info("saved the set after an earlier write failed", "file", a.membership.path)
			}
		case set := <-a.inbox:
			err := a.accept(set, true)
			a.monitor.PutHost(func(h *v1.Heartbeat) { h.Ahead = errors.Is(err, errOlder) })
			if err != nil && !errors.Is(err, errHeld) {
				a.log.Warn("ignoring a set", "set", versionOf(set), "error", err)
			}
		}
	}
}

// accept accepts a newer set. If keep is true, it first writes the set to disk, so that
// a restarted agent does not use an older set. accept updates the reports before any
// worker sees the set. Only one goroutine calls accept.
func (a *Agent) accept(set *v1.AssignmentSet, keep bool) error {
	if err := a.held.validate(set); err != nil {
		return err
	}
	now := time.Now()
	if keep {
		set = withExpireTimes(set, now)
		if err := a.membership.storeSet(set, a.claims.GetMode()); err != nil {
			// The agent must follow its members even if the disk is full.
			a.log.Error("cannot save the set; applying it and retrying the write", "error", err)
		}
	}
	r := limitsOf(set, now)
	restarts, serial := a.held.restarts(set, r)
	a.monitor.Begin(set, restarts, serial)
	a.held.replace(set, r)
	return nil
}

// loadCache loads the state that an earlier agent process stored.
func (a *Agent) loadCache() {
	path := a.membership.path
	m, err := readCache(path)
	if err != nil {
		// Without a set the agent changes nothing until a member sends one.
		a.log.Error("the cached set cannot be used; nothing is started or stopped until a member answers", "file", path, "error", err)
		if errors.Is(err, errCacheDamaged) {
			_ = os.Rename(path, path+".damaged")
		}
		return
	}
	a.membership.cache = m
	if m.set == nil {
		return
	}
	set := m.set
	if a.observes() && m.claimed.GetMode() != v1.AgentMode_AGENT_MODE_OBSERVE {
		// The config was changed to observe mode after this set was stored. The agent only
		// observes until a member tells it to act.
		set = proto.CloneOf(set)
		set.Observe = true
	}
	if err := a.accept(set, false); err != nil {
		a.log.Error("ignoring the cached set", "file", path, "error", err)
	}
}
