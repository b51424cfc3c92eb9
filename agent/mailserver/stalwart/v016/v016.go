// Package v016 has the one mechanism that only Stalwart 0.16 needs. A process of that series does not notice
// when its subscription to the coordinator dies, so the agent tests that, and replaces the process. Package
// hearing decides, and this one calls Stalwart for it. It must not know how a process starts. Begin reading at
// Hearing.Try.
package v016

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"roster/agent/host/jsonfile"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/agent/mailserver/stalwart/v016/hearing"
	"roster/internal/health/checkpart"
)

// turnRole is hearing.Lock. Stalwart refuses a second role with this name.
const turnRole = "roster-replacing"

// Hearing finds and replaces a deaf process of one daemon.
type Hearing struct {
	*local.Stalwart
	Part hearing.Part
	// switchesTasks reports whether a drain takes sending from a process.
	switchesTasks func(local.Process) bool
	marker        markerState
}

// NewHearing returns the part for a Stalwart.
func NewHearing(st *local.Stalwart, switchesTasks func(local.Process) bool) *Hearing {
	return &Hearing{Stalwart: st, Part: hearing.Part{Node: st.NodeName(), Times: hearing.UsualTimes}, switchesTasks: switchesTasks}
}

// markerState is what Try keeps between its calls. Those never overlap, so it needs no lock.
type markerState struct {
	id string
	// saved is the content of the file, or nil before that was read.
	saved *hearing.Record
}

// Try is the part checkpart.Hearing, for the current process p.
func (h *Hearing) Try(ctx context.Context, p local.Process, attempt checkpart.Attempt) error {
	if !h.Facts.SharedStore {
		return checkpart.NotTried("no other node uses this store")
	}
	m, file := &h.marker, filepath.Join(h.Spec.Dir, checkpart.RecordFile)
	if m.saved == nil {
		m.saved = new(hearing.Record)
		_ = jsonfile.Read(file, m.saved) // without it, the next changes show the state
		h.Part.Recall(*m.saved)
	}
	err := h.Part.Try(ctx, subscriber{h, p}, attempt)
	if now := h.Part.Record(); now != *m.saved && jsonfile.Write(file, now) == nil {
		m.saved = &now
	}
	return err
}

// subscriber implements hearing.Process.
type subscriber struct {
	h *Hearing
	p local.Process
}

func (s subscriber) api() registry.Client { return s.h.API(s.p) }
func (s subscriber) ID() string           { return fmt.Sprint(s.p.ID) }
func (s subscriber) Kept() string         { return s.h.WhyNotOverlap(s.p) }

func (s subscriber) Fix() string {
	return "once its coordinator works, run `" + s.h.restartCommand(s.p) + "`"
}

func (s subscriber) View(ctx context.Context, first string) (view hearing.View, err error) {
	m, a := &s.h.marker, s.api()
	if m.id == "" {
		m.id, err = findMarker(ctx, a)
	}
	if errors.Is(err, errNoMarker) && first != "" {
		m.id, err = createMarker(ctx, a, first)
	}
	// A node without Redis cannot publish, so its changes would make the others seem deaf.
	if err = cmp.Or(err, a.CheckMemory(ctx)); err == nil {
		view, err = viewMarker(ctx, a, m.id)
	}
	if errors.Is(err, admin.ErrStore) || admin.IsTimeout(err) {
		return view, fmt.Errorf("%w: %w", hearing.ErrStore, err)
	}
	if err != nil {
		m.id = ""
	}
	return view, err
}

// ConnectsLater is true for each kind of Redis, also for that of the in-memory store. Stalwart connects to
// NATS only at its start, and no reload tries again.
func (s subscriber) ConnectsLater(ctx context.Context) bool {
	coordinator, _ := s.api().Singleton(ctx, registry.Coordinator) // after an error, it has no kind
	kind := coordinator.Text("@type")
	return kind == "Default" || strings.HasPrefix(kind, "Redis")
}

func (s subscriber) Change(ctx context.Context, text string) error {
	return s.api().Change(ctx, registry.Account, s.h.marker.id, registry.Object{"description": text})
}

// EmptyCaches also reaches all other processes that hear.
func (s subscriber) EmptyCaches(ctx context.Context) error {
	err := s.api().Act(ctx, "InvalidateCaches")
	return err
}

func (s subscriber) ReadLock(ctx context.Context) (id, node string, err error) {
	lock, err := s.api().Role(ctx, turnRole)
	return lock.Text("id"), lock.Text("description"), err
}

func (s subscriber) CreateLock(ctx context.Context, node string) (string, error) {
	none := registry.Object{"@type": "DisableAll"}
	return s.api().Create(ctx, registry.ClusterRole, registry.Object{"name": turnRole, "description": node, "tasks": none, "listeners": none})
}

func (s subscriber) DeleteLock(ctx context.Context, id string) error {
	return s.api().Destroy(ctx, registry.ClusterRole, id)
}
