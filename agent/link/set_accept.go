package link

import (
	"context"
	"errors"
	"os"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/link/setfile"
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
func (l *Link) acceptSets(ctx context.Context) {
	again := time.Tick(saveEvery)
	for {
		select {
		case <-ctx.Done():
			return
		case <-again:
			if l.membership.saveAgain() {
				l.log.Info("saved the set after an earlier write failed", "file", l.membership.path)
			}
		case set := <-l.inbox:
			err := l.Accept(set, true)
			l.cfg.Reports.PutHost(func(h *v1.Heartbeat) { h.Ahead = errors.Is(err, errOlder) })
			if err != nil && !errors.Is(err, errHeld) {
				l.log.Warn("ignoring a set", "set", versionOf(set), "error", err)
			}
		}
	}
}

// Accept accepts a newer set. If keep is true, it first writes the set to disk, so that
// a restarted agent does not use an older set. Accept updates the reports before any
// worker sees the set. Only one goroutine calls Accept.
func (l *Link) Accept(set *v1.AssignmentSet, keep bool) error {
	if err := l.held.validate(set); err != nil {
		return err
	}
	now := time.Now()
	if keep {
		set = withExpireTimes(set, now)
		if err := l.membership.storeSet(set, l.cfg.Claims.GetMode()); err != nil {
			// The agent must follow its members even if the disk is full.
			l.log.Error("cannot save the set; applying it and retrying the write", "error", err)
		}
	}
	r := limitsOf(set, now)
	restarts, serial := l.held.restarts(set, r)
	l.cfg.Reports.Begin(set, restarts, serial)
	l.held.replace(set, r)
	return nil
}

// Load loads the state that an earlier agent process stored.
func (l *Link) Load() {
	path := l.membership.path
	m, err := setfile.Read(path)
	if err != nil {
		// Without a set the agent changes nothing until a member sends one.
		l.log.Error("the cached set cannot be used; nothing is started or stopped until a member answers", "file", path, "error", err)
		if errors.Is(err, setfile.ErrDamaged) {
			_ = os.Rename(path, path+".damaged")
		}
		return
	}
	l.membership.cache = m
	if m.Set == nil {
		return
	}
	set := m.Set
	if l.cfg.observes() && m.Claimed.GetMode() != v1.AgentMode_AGENT_MODE_OBSERVE {
		// The config was changed to observe mode after this set was stored. The agent only
		// observes until a member tells it to act.
		set = proto.CloneOf(set)
		set.Observe = true
	}
	if err := l.Accept(set, false); err != nil {
		l.log.Error("ignoring the cached set", "file", path, "error", err)
	}
}
