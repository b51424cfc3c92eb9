package stalwart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"roster/agent/internal/jsonfile"
	"roster/agent/internal/mailserver/stalwart/hearing"
	"roster/internal/health/checkpart"
)

// turnRole is hearing.Lock. Stalwart refuses a second role with this name.
const turnRole = "roster-replacing"

// hearingPart connects package hearing to Stalwart. Only tryHearing uses its own fields, so it needs no lock.
type hearingPart struct {
	hearing.Part
	markerID string
	// saved is the content of the file, or nil before that was read.
	saved *hearing.Record
}

func (d *Driver) tryHearing(ctx context.Context, attempt checkpart.Attempt) error {
	d.attempt.Store(&attempt)
	h, p := &d.hearing, d.currentProcess(ctx)
	if err := d.need016(ctx, d.api(p)); err != nil {
		return err
	}
	if !d.facts.SharedStore {
		return checkpart.NotTried("no other node uses this store")
	}
	file := filepath.Join(d.spec.Dir, checkpart.RecordFile)
	if h.saved == nil {
		h.saved = new(hearing.Record)
		_ = jsonfile.Read(file, h.saved) // without it, the next changes show the state
		h.Recall(*h.saved)
	}
	err := h.Try(ctx, subscriber{d, p}, attempt)
	if now := h.Record(); now != *h.saved && jsonfile.Write(file, now) == nil {
		h.saved = &now
	}
	return err
}

// subscriber implements hearing.Process.
type subscriber struct {
	d *Driver
	p serverProcess
}

func (s subscriber) api() api     { return s.d.api(s.p) }
func (s subscriber) ID() string   { return fmt.Sprint(s.p.ID) }
func (s subscriber) Kept() string { return s.d.whyNotOverlap(s.p) }

func (s subscriber) Fix() string {
	const fix = "once its coordinator works, run `roster maintenance run`"
	if s.d.process == nil {
		return fix + ", for a container with `-- ssh {node} docker restart NAME`"
	}
	return fix
}

func (s subscriber) View(ctx context.Context, first string) (view hearing.View, err error) {
	h, a := &s.d.hearing, s.api()
	if h.markerID == "" {
		h.markerID, err = a.findMarker(ctx)
	}
	if errors.Is(err, errNoMarker) && first != "" {
		h.markerID, err = a.createMarker(ctx, first)
	}
	// A node without Redis cannot publish, so its changes would make the others seem deaf.
	if err = cmp.Or(err, a.checkMemory(ctx)); err == nil {
		view, err = a.viewMarker(ctx, h.markerID)
	}
	if errors.Is(err, ErrStore) || isTimeout(err) {
		return view, fmt.Errorf("%w: %w", hearing.ErrStore, err)
	}
	if err != nil {
		h.markerID = ""
	}
	return view, err
}

func (s subscriber) Change(ctx context.Context, text string) error {
	return s.api().change(ctx, "x:Account", s.d.hearing.markerID, object{"description": text})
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
