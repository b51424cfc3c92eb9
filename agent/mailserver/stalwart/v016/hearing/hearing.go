// Package hearing finds and repairs processes that no longer hear the other nodes.
//
// Nodes tell each other of new mail and of changed accounts through a subscription. If its connection
// dies silently, a process is deaf for ever. To notice that, the nodes change one marker in turn. A
// process has it in a cache, which follows the database only if the process hears of the change.
//
// The package owns the result of the part checkpart.Hearing, and decides when a process is replaced. It
// must not know the API of a mail server, so that the simulation can run it. Begin reading at Part.Try.
package hearing

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
)

const (
	// Interval is the pause between two calls of Part.Try.
	Interval = 5 * time.Second
	// tryWithin limits one call. Other parts judge a slow store.
	tryWithin = 4 * time.Second
)

// These results make a node's health unknown. A deaf node still serves most requests, and all nodes are
// often deaf together. As sick nodes they would break the floors, which holds the maintenance that cures them.
var (
	ErrDeaf     = errors.New("it does not hear the other nodes, so IDLE and push miss new mail, and old passwords may still work")
	ErrUnproven = errors.New("it has not heard the other nodes since an outage of its store; that takes a change by one of them")
	ErrReplaced = errors.New("the agent replaces a process that did not hear the other nodes, and waits until the new one does")
	// ErrStore is from a Process whose store fails, or does not answer in time.
	ErrStore = errors.New("its store has failed")
)

// Process is the process that serves.
type Process interface {
	// ID differs for each process of a host.
	ID() string
	// View reads the marker. It creates a missing one with the text first, unless that is empty.
	View(ctx context.Context, first string) (View, error)
	// Change writes the marker, which empties this process's cache of it.
	Change(ctx context.Context, text string) error
	// EmptyCaches makes it forget all that it has read from the database.
	EmptyCaches(ctx context.Context) error
	// ConnectsLater reports whether a process that starts while the coordinator is away hears once that is back.
	// It is false if that is unknown.
	ConnectsLater(ctx context.Context) bool
	// Kept returns why its driver must not replace it now, or "". Fix says how an operator does that.
	Kept() string
	Fix() string
	Lock
}

// Record is what must outlive the agent's process. It is stored as JSON.
type Record struct {
	results
	Turn string `json:"turn,omitempty"`
}

// Part runs the part for one daemon. Try, Record and Recall are for one goroutine.
type Part struct {
	Node  string
	Times Times

	state  state
	turn   turn
	repair repair
}

// Record returns what the next agent needs.
func (h *Part) Record() Record { return Record{h.state.results, h.turn.own} }

// Recall continues from the record of an earlier agent.
func (h *Part) Recall(r Record) { h.state.results, h.turn.own = r.results, r.Turn }

// Try looks at the marker, plans a repair, and returns the result for checkpart.Part.Try.
func (h *Part) Try(ctx context.Context, p Process, attempt checkpart.Attempt) error {
	ctx, cancel := context.WithTimeout(ctx, tryWithin)
	defer cancel()
	if h.state.Process != p.ID() {
		h.state = state{Process: p.ID()}
	}
	err := h.look(ctx, p, attempt)
	if err != nil {
		h.state = h.state.afterFailure(errors.Is(err, ErrStore))
	}
	repairs := attempt.MayReplace != nil && !attempt.Observes // `roster agent check` must not end the agent's turn
	if repairs && err == nil {
		h.planRepair(ctx, p, attempt)
		h.emptyStaleCaches(ctx, p)
	} else {
		h.repair.due.Store(nil)
	}
	switch {
	case h.state.isDeaf():
		return diagnosis.Errorf("%w; %s", ErrDeaf, h.remedy(p, attempt))
	case repairs && h.turn.own != "":
		return ErrReplaced
	case errors.Is(err, ErrStore) && h.state.Heard: // the agent repeats the attempt before it reports this
		return err
	case err != nil:
		return checkpart.NotTried("%v", err)
	case !h.state.Heard, h.state.Unproven && h.state.isAlone(time.Now()):
		return checkpart.NotTried("it waits for a change by another node")
	case h.state.Unproven:
		return ErrUnproven
	}
	return nil
}

// look reads the marker, and changes it if it is this node's turn.
func (h *Part) look(ctx context.Context, p Process, attempt checkpart.Attempt) error {
	if attempt.Observes {
		return h.read(ctx, p, "")
	}
	if err := h.read(ctx, p, markerPrefix(h.Node)+rand.Text()); err != nil || !h.state.mustWrite(h.Node, h.Times, time.Now()) {
		return err
	}
	text := h.state.marker(h.Node, rand.Text(), time.Now())
	err := p.Change(ctx, text) // another node may be quicker, and store-write reports the rest
	h.state = h.state.afterWrite(err != nil && ctx.Err() != nil)
	return h.read(ctx, p, "")
}

func (h *Part) read(ctx context.Context, p Process, first string) error {
	view, err := p.View(ctx, first)
	if err == nil {
		h.state = h.state.after(view, h.Node, time.Now())
	}
	return err
}

// emptyStaleCaches is for a process that hears again. It may still have an old password from the time between.
func (h *Part) emptyStaleCaches(ctx context.Context, p Process) {
	if h.state.Stale {
		h.state.Stale = p.EmptyCaches(ctx) != nil
		h.state.last = View{} // the next look fills the cache, which proves nothing
	}
}
