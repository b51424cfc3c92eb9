package v016

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"roster/agent/internal/jsonfile"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/hearing"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/internal/health/checkpart"
)

// turnRole is hearing.Lock. Stalwart refuses a second role with this name.
const turnRole = "roster-replacing"

// markerState is what TryHearing keeps between its calls. Those never overlap, so it needs no lock.
type markerState struct {
	id string
	// saved is the content of the file, or nil before that was read.
	saved *hearing.Record
}

// TryHearing is the part checkpart.Hearing, for the current process p.
func (v *Series) TryHearing(ctx context.Context, p local.Process, attempt checkpart.Attempt) error {
	if !v.Facts.SharedStore {
		return checkpart.NotTried("no other node uses this store")
	}
	m, file := &v.marker, filepath.Join(v.Spec.Dir, checkpart.RecordFile)
	if m.saved == nil {
		m.saved = new(hearing.Record)
		_ = jsonfile.Read(file, m.saved) // without it, the next changes show the state
		v.Hearing.Recall(*m.saved)
	}
	err := v.Hearing.Try(ctx, subscriber{v, p}, attempt)
	if now := v.Hearing.Record(); now != *m.saved && jsonfile.Write(file, now) == nil {
		m.saved = &now
	}
	return err
}

// subscriber implements hearing.Process.
type subscriber struct {
	v *Series
	p local.Process
}

func (s subscriber) api() api     { return s.v.api(s.p) }
func (s subscriber) ID() string   { return fmt.Sprint(s.p.ID) }
func (s subscriber) Kept() string { return s.v.whyNotOverlap(s.p) }

func (s subscriber) Fix() string {
	return "once its coordinator works, run `" + s.v.restartCommand(s.p) + "`"
}

func (s subscriber) View(ctx context.Context, first string) (view hearing.View, err error) {
	m, a := &s.v.marker, s.api()
	if m.id == "" {
		m.id, err = a.findMarker(ctx)
	}
	if errors.Is(err, errNoMarker) && first != "" {
		m.id, err = a.createMarker(ctx, first)
	}
	// A node without Redis cannot publish, so its changes would make the others seem deaf.
	if err = cmp.Or(err, a.CheckMemory(ctx)); err == nil {
		view, err = a.viewMarker(ctx, m.id)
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
	coordinator, _ := s.api().singleton(ctx, "x:Coordinator") // after an error, it has no kind
	kind := coordinator.text("@type")
	return kind == "Default" || strings.HasPrefix(kind, "Redis")
}

func (s subscriber) Change(ctx context.Context, text string) error {
	return s.api().change(ctx, "x:Account", s.v.marker.id, object{"description": text})
}

// EmptyCaches also reaches all other processes that hear.
func (s subscriber) EmptyCaches(ctx context.Context) error {
	_, err := s.api().create(ctx, "x:Action", object{"@type": "InvalidateCaches"})
	return err
}

func (s subscriber) ReadLock(ctx context.Context) (id, node string, err error) {
	lock, err := s.api().role(ctx, turnRole)
	return lock.text("id"), lock.text("description"), err
}

func (s subscriber) CreateLock(ctx context.Context, node string) (string, error) {
	none := object{"@type": "DisableAll"}
	return s.api().create(ctx, "x:ClusterRole", object{"name": turnRole, "description": node, "tasks": none, "listeners": none})
}

func (s subscriber) DeleteLock(ctx context.Context, id string) error {
	return s.api().destroy(ctx, "x:ClusterRole", id)
}
