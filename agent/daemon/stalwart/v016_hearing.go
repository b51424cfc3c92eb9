package stalwart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"roster/agent/internal/jsonfile"
	"roster/internal/checkpart"
)

// errDeaf is not check.ErrUnhealthy. A deaf node still serves most requests, and all nodes are often deaf
// together. As sick nodes they would break the floors, which holds the maintenance that cures them.
var errDeaf = errors.New("Stalwart does not hear the other nodes, so IDLE and push miss new mail, and old passwords may still work")

var errRepairRuns = errors.New("the agent replaces a Stalwart that did not hear the other nodes, and waits until the new one does")

// hearingPart runs the part checkpart.Hearing. Only that part uses it, so it needs no lock.
type hearingPart struct {
	d        *Driver
	state    hearing
	markerID string
	turn     replacementTurn
	// saved is the content of the file, or nil before that was read.
	saved *hearingFile
}

type hearingFile struct {
	hearingRecord
	Turn string `json:"turn,omitempty"`
}

func (h *hearingPart) try(ctx context.Context, attempt checkpart.Attempt) error {
	ctx, cancel := context.WithTimeout(ctx, observeWithin) // other parts judge a slow store
	defer cancel()
	h.d.attempt.Store(&attempt)
	p := h.d.currentProcess(ctx)
	a := h.d.api(p)
	if err := h.d.need016(ctx, a); err != nil {
		return err
	}
	if !h.d.facts.SharedStore {
		return checkpart.NotTried("no other node uses this store")
	}
	h.load()
	defer h.save()
	if h.state.Process != p.ID {
		h.state = hearing{hearingRecord: hearingRecord{Process: p.ID}}
	}
	err := h.look(ctx, a, attempt)
	if err != nil { // the wait for a recovery begins when the stores are back
		h.state.firstMiss, h.state.lastMiss = time.Time{}, time.Time{}
	}
	repairs := attempt.MayReplace != nil && !attempt.Observes // `roster agent check` must not end the agent's turn
	if repairs && err == nil {
		h.planRepair(ctx, a, p)
	} else {
		h.d.repair.due.Store(nil)
	}
	switch {
	case h.state.isDeaf():
		return fmt.Errorf("%w; %s", errDeaf, h.remedy(p))
	case repairs && h.turn.own != "":
		return errRepairRuns
	case err != nil:
		return checkpart.NotTried("%v", err)
	case !h.state.Heard:
		return checkpart.NotTried("it waits for a change by another node")
	}
	return nil
}

// look reads the marker, and changes it if it is this node's turn.
func (h *hearingPart) look(ctx context.Context, a api, attempt checkpart.Attempt) (err error) {
	node := h.d.nodeName()
	if h.markerID == "" {
		h.markerID, err = a.findMarker(ctx)
	}
	if errors.Is(err, errNoMarker) && !attempt.Observes {
		h.markerID, err = a.createMarker(ctx, node)
	}
	// A node without Redis cannot publish, so its changes would make the others seem deaf.
	if err = cmp.Or(err, a.checkMemory(ctx)); err != nil {
		return err
	}
	if err := h.read(ctx, a); err != nil {
		return err
	}
	if attempt.Observes || !h.state.mustWrite(node, h.d.hearingTimes, time.Now()) {
		return nil
	}
	err = a.changeMarker(ctx, h.markerID, node) // another node may be quicker, and store-write reports the rest
	h.state = h.state.afterWrite(isTimeout(err))
	return h.read(ctx, a)
}

func (h *hearingPart) read(ctx context.Context, a api) error {
	view, err := a.viewMarker(ctx, h.markerID)
	if err != nil {
		h.markerID, h.state.last = "", markerView{}
		return err
	}
	h.state = h.state.after(view, h.d.nodeName(), time.Now())
	return nil
}

func (h *hearingPart) file() string { return filepath.Join(h.d.spec.Dir, checkpart.RecordFile) }

func (h *hearingPart) load() {
	if h.saved == nil {
		h.saved = new(hearingFile)
		_ = jsonfile.Read(h.file(), h.saved) // without it, the next changes show the state
		h.state.hearingRecord, h.turn.own = h.saved.hearingRecord, h.saved.Turn
	}
}

func (h *hearingPart) save() {
	if now := (hearingFile{h.state.hearingRecord, h.turn.own}); now != *h.saved && jsonfile.Write(h.file(), now) == nil {
		h.saved = &now
	}
}
