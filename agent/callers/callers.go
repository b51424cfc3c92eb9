// Package callers keeps what the members say about the hosts that have joined as a balancer or a verifier. It
// owns the file with that answer, so that a restarted agent knows its balancers without members.
//
// The package must not know what trust a daemon gives to these hosts. Begin reading at Known.Hear.
package callers

import (
	"net/netip"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/host/jsonfile"
	v1 "roster/proto/roster/v1"
)

// file is in the agent's data folder.
const file = "callers.json"

// answer is what a member has said, with the version of its state.
type answer struct {
	Balancers []netip.Addr `json:"balancers"`
	Verifiers []netip.Addr `json:"verifiers"`
	Epoch     uint64       `json:"epoch"`
	Index     uint64       `json:"index"`
}

func (a answer) isOlderThan(b answer) bool {
	return a.Epoch < b.Epoch || a.Epoch == b.Epoch && a.Index < b.Index
}

func (a answer) hasListsOf(b answer) bool {
	return slices.Equal(a.Balancers, b.Balancers) && slices.Equal(a.Verifiers, b.Verifiers)
}

// Known has the newest answer. Its methods may be called at the same time.
type Known struct {
	path          string
	firstBalancer chan struct{}
	noteBalancer  sync.Once

	mu sync.Mutex
	// saved is the content of the file.
	newest, saved answer
	// heard is when a member with a leader last gave newest.
	heard time.Time
}

// Load returns what the agent with a data folder has last heard. Beside an error, it returns a Known without callers.
func Load(dir string) (*Known, error) {
	k := &Known{path: filepath.Join(dir, file), firstBalancer: make(chan struct{})}
	var saved answer
	if err := jsonfile.Read(k.path, &saved); err != nil {
		return k, err
	}
	k.saved = saved
	k.take(saved)
	return k, nil
}

func (k *Known) take(a answer) {
	k.newest = a
	if len(a.Balancers) > 0 {
		k.noteBalancer.Do(func() { close(k.firstBalancer) })
	}
}

// FirstBalancer returns a channel that is closed once a balancer has been known.
func (k *Known) FirstBalancer() <-chan struct{} { return k.firstBalancer }

// Hear takes the lists of an acknowledgement. A member that lags must not bring back a host that was removed,
// or take away a new one. After an error, the next call tries to save them again.
func (k *Known) Hear(ack *v1.HeartbeatAck) error {
	said := ack.GetCallers()
	next := answer{Balancers: parse(said.GetBalancers()), Verifiers: parse(said.GetVerifiers()), Epoch: said.GetEpoch(), Index: said.GetIndex()}
	k.mu.Lock()
	defer k.mu.Unlock()
	if said == nil || !ack.GetHasLeader() || next.isOlderThan(k.newest) {
		return nil
	}
	k.take(next)
	k.heard = time.Now()
	if next.hasListsOf(k.saved) {
		return nil
	}
	if err := jsonfile.Write(k.path, next); err != nil {
		return err
	}
	k.saved = next
	return nil
}

// Now implements daemon.Spec.Callers. The lists must not be changed.
func (k *Known) Now() (callers daemon.Callers, current bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	callers = daemon.Callers{Balancers: k.newest.Balancers, Verifiers: k.newest.Verifiers}
	return callers, time.Since(k.heard) < decide.ConfirmedFor
}

// parse returns the addresses among some texts that name one host, sorted.
func parse(texts []string) (all []netip.Addr) {
	for _, text := range texts {
		if ip, err := netip.ParseAddr(text); err == nil && ip.IsGlobalUnicast() && ip.Zone() == "" {
			all = append(all, ip.Unmap())
		}
	}
	slices.SortFunc(all, netip.Addr.Compare)
	return slices.Clip(slices.Compact(all))
}
