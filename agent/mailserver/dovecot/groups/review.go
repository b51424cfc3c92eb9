package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
)

// ways has the gaps and doubts of one version of Dovecot's config.
type ways struct{ gaps, doubts []error }

// survey keeps the findings that depend on more than Dovecot's own settings.
type survey struct {
	running, disk        recent[[]error]
	quotaPorts, password recent[error]
}

// recent keeps a result for rereadAfter, or until its key changes.
type recent[T any] struct{ kept[T] }

func (m *recent[T]) get(key any, compute func() T) T {
	if time.Since(m.at) > rereadAfter {
		m.at = time.Time{}
	}
	value, _ := m.kept.get(fmt.Sprint(key), 0, func() (T, error) { return compute(), nil })
	return value
}

// Review returns the gaps and doubts of the config that the last Guard has judged, and judges the one on disk.
func (s *Server) Review(ctx context.Context) usergroup.Review {
	g := &s.guard
	g.Lock()
	defer g.Unlock()
	calls := s.cfg.Calls(ctx)
	running := s.runningWays(ctx, calls)
	r := usergroup.Review{Gaps: slice.Map(running.gaps, oneLine), Doubts: slice.Map(running.doubts, oneLine)}
	r.Writes, r.HasPeerPorts = oneLine(g.last.judgeWrites()), g.last.hasPeerPorts()
	own, invalid := parseAddress(s.cfg.Address)
	in, err := s.find(ctx)
	if invalid != nil || err != nil || !in.running() {
		return r // Guard has said all
	}
	disk, err := s.onDisk(ctx, in, own)
	if errors.Is(err, errInvalid) {
		r.Invalid = oneLine(err)
	}
	if err != nil {
		return r
	}
	// Both versions must see the same files of users and queries, or an edit of those would seem to need a reload.
	key := []time.Time{disk.judged, g.survey.running.at}
	next := disk.ways(calls, g.survey.disk.get(key, func() []error { return doubts(disk.settings, queries{}) }))
	next.gaps = slices.Concat(next.gaps, droppedProtocols(g.last.settings, disk.settings))
	r.DiskWrites, r.HasPeerPorts = oneLine(disk.judgeWrites()), r.HasPeerPorts || disk.hasPeerPorts()
	if r.HasPeerPorts {
		r.Password = oneLine(g.survey.password.get(disk.judged, func() error { return s.judgePassword(ctx) }))
	}
	disk.fault = cmp.Or(disk.fault, judgeFolder(s.cfg.Dir))
	r.Disk, r.DiskGaps, r.DiskDoubts = disk.report(), slice.Map(next.gaps, oneLine), slice.Map(next.doubts, oneLine)
	return r
}

// hasPeerPorts reports whether a config has Roster's part, whatever else it lacks.
func (f finding) hasPeerPorts() bool {
	return f.settings["doveadm"]["service/doveadm/inet_listener/roster-doveadm/port"] != ""
}

// droppedProtocols returns a gap for each protocol that a reload would turn off. Other nodes would still pass it on.
func droppedProtocols(running, disk map[string]settings) (gaps []error) {
	if running == nil || disk == nil {
		return nil
	}
	for _, protocol := range enabled(running) {
		if !slices.Contains(enabled(disk), protocol) {
			gaps = append(gaps, diagnosis.Errorf("other nodes pass %s to this one, and `protocols` no longer has it; "+
				"fix: add it again, unless you remove it from all nodes", protocol))
		}
	}
	return gaps
}

// runningWays also tells Route whether the name alone shows a user's group.
func (s *Server) runningWays(ctx context.Context, calls []usergroup.Calls) ways {
	g := &s.guard
	w := g.last.ways(calls, g.survey.running.get([]time.Time{g.last.judged, g.disk.at}, func() []error {
		read := queries{}
		s.renames.Store(read.userdbRenames(g.last.settings["lmtp"]))
		return doubts(g.last.settings, read)
	}))
	if slices.ContainsFunc(calls, usesPolicy) {
		if err := g.survey.quotaPorts.get(g.peers, func() error { return s.judgeQuotaPorts(ctx, g.peers) }); err != nil {
			w.gaps = append(w.gaps, err)
		}
	}
	return w
}

// ways joins the gaps of a config, its doubts, and what the host's MTAs add to both.
func (f finding) ways(calls []usergroup.Calls, doubts []error) ways {
	if f.fault != nil || f.settings == nil {
		return ways{}
	}
	w := ways{f.gaps, doubts}
	for _, c := range calls {
		more := judgeCalls(c, f.quotaListeners)
		w = ways{slices.Concat(w.gaps, more.gaps), slices.Concat(w.doubts, more.doubts)}
	}
	return w
}
