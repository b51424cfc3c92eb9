package handover

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"roster/agent/host/jsonfile"
	"roster/agent/watch/queue"
)

// note is on disk from before a message is held until it is deleted, or is as before.
type note struct {
	ID string `json:"id"`
	// Held is true if the message was held before.
	Held bool `json:"held"`
	// To is the target of the move. Receipts is the id of its receipts; a new host has another one.
	To       string `json:"to"`
	Receipts string `json:"receipts"`
	// Receipt and Time are set before the target gets the end of the message.
	Receipt string    `json:"receipt"`
	Time    time.Time `json:"time"`
}

func (p Postfix) notePath(id string) string {
	return filepath.Join(p.Runner.Spec.Dir, "queue-out", id+".json")
}

func (p Postfix) write(n note) error { return jsonfile.Write(p.notePath(n.ID), n) }

// create writes the first note of a message. It never replaces one.
func (p Postfix) create(n note) error {
	if _, err := os.Stat(p.notePath(n.ID)); err == nil {
		return queue.ErrBusy
	}
	if err := os.MkdirAll(filepath.Dir(p.notePath(n.ID)), 0o700); err != nil {
		return err
	}
	return p.write(n)
}

// finish deletes a message that the target has taken, or else ends the hold that the agent began.
func (p Postfix) finish(ctx context.Context, n note, taken bool) (err error) {
	switch {
	case taken:
		_, err = p.Tool(ctx, "postsuper", "-d", n.ID, "hold")
	case !n.Held:
		_, err = p.Tool(ctx, "postsuper", "-H", n.ID, "hold")
	}
	if err != nil {
		return err
	}
	return jsonfile.Remove(p.notePath(n.ID))
}

// Settle finishes the handovers that were interrupted. It returns the messages that stay on hold
// because a target may have them, by id. s may be nil. No call of Hand may be at work.
func (p Postfix) Settle(ctx context.Context, s *Sender) (unconfirmed map[string]*Stay, err error) {
	paths, _ := filepath.Glob(p.notePath("*")) // the pattern is valid
	if len(paths) == 0 {
		return nil, nil
	}
	settings, err := p.settings(ctx)
	if err != nil {
		return nil, err
	}
	unconfirmed = make(map[string]*Stay)
	for _, path := range paths {
		var n note
		if err := jsonfile.Read(path, &n); err != nil {
			return nil, err
		}
		var stay *Stay
		if err := p.settle(ctx, n, settings, s); errors.As(err, &stay) {
			unconfirmed[n.ID] = stay
		} else if err != nil {
			return nil, fmt.Errorf("finish the handover of message %s: %w", n.ID, err)
		}
	}
	return unconfirmed, nil
}

func (p Postfix) settle(ctx context.Context, n note, settings settings, s *Sender) error {
	file, err := settings.heldFile(n.ID)
	switch {
	case err != nil:
		return err
	case file == "": // it was never held, is deleted, or an operator has released it
		return jsonfile.Remove(p.notePath(n.ID))
	case n.Receipt == "":
		return p.finish(ctx, n, false)
	case s == nil || n.Receipts == "" || s.way.receiptsID() != n.Receipts || time.Since(n.Time) > receiptLife/2:
		return &Stay{Cause: Unconfirmed, Detail: n.To}
	}
	taken, err := s.way.took(ctx, n.Receipt)
	if err != nil {
		return err
	}
	return p.finish(ctx, n, taken)
}
