// Package secrets knows the secrets that an agent can read, and removes them from the messages that leave
// the agent. It must not know a mail server, or what a message means.
//
// Begin reading at Keeper.Clean. find.go recognises the secrets in files, variables and commands.
package secrets

import (
	"context"
	"slices"
	"sync"
	"time"

	"roster/internal/diagnosis/redact"
	v1 "roster/proto/roster/v1"
)

const (
	// readEvery is the pause between two reads of a source while no text changes.
	readEvery = 30 * time.Second
	// readWithin is how long a new text waits for the sources. A disk that hangs must not stop the heartbeats.
	readWithin = 200 * time.Millisecond
)

// Source returns the secrets in some place. What it cannot read, it leaves out.
type Source func(context.Context) []string

// Keeper has each secret that its sources have ever had, since a daemon may still print an old one.
type Keeper struct {
	// names are those of the node, its daemons and its services. addresses are in the agent's config.
	names, addresses []string
	readers          []reader

	mu     sync.Mutex
	known  map[string]bool
	values []redact.Value
	// sent has the texts of the last heartbeat.
	sent []string
}

// reader reads one source. It closes each channel from asks after the next read.
type reader struct {
	source Source
	asks   chan chan struct{}
}

// New returns a keeper without sources. Texts keep their names, and the mail addresses that the config has.
func New(names, addresses []string) *Keeper {
	return &Keeper{names: names, addresses: addresses, known: map[string]bool{}}
}

// Watch adds a source. Call it before Run.
func (k *Keeper) Watch(source Source) {
	k.readers = append(k.readers, reader{source, make(chan chan struct{})})
}

// Add adds secrets.
func (k *Keeper) Add(all []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, secret := range all {
		if !k.known[secret] {
			k.known[secret], k.values = true, append(k.values, redact.NewValue(secret, k.names))
		}
	}
}

// Run reads the sources until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	var wait sync.WaitGroup
	for _, r := range k.readers {
		wait.Go(func() { k.follow(ctx, r) })
	}
	wait.Wait()
}

func (k *Keeper) follow(ctx context.Context, r reader) {
	for {
		done := make(chan struct{})
		select {
		case done = <-r.asks:
		case <-time.After(readEvery):
		case <-ctx.Done():
			return
		}
		k.Add(r.source(ctx))
		close(done)
	}
}

// Refresh makes Run read all sources, and waits for that until ctx ends.
func (k *Keeper) Refresh(ctx context.Context) {
	var wait sync.WaitGroup
	for _, r := range k.readers {
		wait.Go(func() {
			done := make(chan struct{})
			select {
			case r.asks <- done:
			case <-ctx.Done():
			}
			select {
			case <-done:
			case <-ctx.Done():
			}
		})
	}
	wait.Wait()
}

// Clean returns a heartbeat without secrets and mail addresses in its sentences. It does not change h.
// A new sentence may have a password that has just changed, so the sources are read first.
func (k *Keeper) Clean(h *v1.Heartbeat) *v1.Heartbeat {
	if len(k.readers) > 0 && k.hasNewText(h) {
		ctx, cancel := context.WithTimeout(context.Background(), readWithin)
		defer cancel()
		k.Refresh(ctx)
	}
	return redact.Strings(h, func(field, text string) string {
		if !redact.IsSentence(field, text) {
			return text
		}
		return redact.Addresses(k.Remove(text), k.addresses...)
	})
}

// hasNewText reports whether a heartbeat has a sentence that the last one lacked.
func (k *Keeper) hasNewText(h *v1.Heartbeat) (isNew bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	var texts []string
	redact.Each(h, func(field, text string) {
		if redact.IsSentence(field, text) {
			texts, isNew = append(texts, text), isNew || !slices.Contains(k.sent, text)
		}
	})
	k.sent = texts
	return isNew
}

// Remove returns a text without the known secrets.
func (k *Keeper) Remove(text string) string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return redact.Values(text, k.values)
}
