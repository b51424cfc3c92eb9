// Package local describes the Stalwart on this host: its config, its wanted services, its processes, and
// the way to their API. The driver and the packages control and v016 share this state. The package must not
// know Stalwart's settings. Begin reading at Stalwart.
package local

import (
	"cmp"
	"maps"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/process"
	"roster/agent/mailserver/stalwart/admin"
	filev1 "roster/proto/roster/file/v1"
)

// ObserveWithin limits the API calls of one observation. They hang while the database is silent.
const ObserveWithin = 4 * time.Second

// WarnNodeID means that another process may have the node id of this one.
const WarnNodeID = "STALWART_NODE_ID"

// Stalwart is the Stalwart of one daemon. Its driver sets the plain fields once.
type Stalwart struct {
	Config *filev1.StalwartConfig
	Spec   daemon.Spec
	Facts  Facts
	// Overlap is true if a new process can take over from the old one without an interruption.
	Overlap bool
	// OnePort has the web services that have the same endpoints. The driver opens
	// and closes them with rules for their URL paths.
	OnePort  []string
	UID, GID int
	// StartFiles returns the files that Stalwart reads before it could change its user itself.
	StartFiles func() []string
	// Processes starts and ends its processes. It is nil if another driver does that.
	Processes *process.Driver
	// Started is true if the last Set started a new process. That process already has the wanted settings.
	Started atomic.Bool

	// account is nil unless the agent is root, and Stalwart has another user.
	account *syscall.Credential
	rights  atomic.Pointer[Rights]
	// emptyStore is the folder that WithEmptyStore has made, or "".
	emptyStore string
	// foreign is the process of another driver that was found last.
	foreign atomic.Pointer[Process]

	mu      sync.Mutex
	want    daemon.Set
	clients PerProcess[admin.Client]
}

// NodeName names this node in what it stores in Stalwart.
func (st *Stalwart) NodeName() string { return cmp.Or(st.Spec.Node, "agent") }

// IsForeign reports whether another driver starts and ends its processes.
func (st *Stalwart) IsForeign() bool { return st.Processes == nil }

// Serves reports whether the daemon's config lists a service.
func (st *Stalwart) Serves(name string) bool { return Serves(st.Spec.Services, name) }

// Callers returns the answer of daemon.Spec.Callers. Outside an agent, there are none.
func (st *Stalwart) Callers() (callers daemon.Callers, current bool) {
	if st.Spec.Callers == nil {
		return callers, false
	}
	return st.Spec.Callers()
}

// SetWanted notes the set that the driver now works towards.
func (st *Stalwart) SetWanted(want daemon.Set) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.want = maps.Clone(want)
}

// Wanted returns that set, which must not be changed. It is nil before the first one.
func (st *Stalwart) Wanted() daemon.Set {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.want
}

// Mode returns the mode of a service that the running process can turn on and off. A
// service that is off is Absent if the wanted set says so, and otherwise Closed.
func (st *Stalwart) Mode(service string, on bool) daemon.Mode {
	want := st.Wanted()[service]
	switch {
	case on:
		return daemon.Open
	case want == daemon.Open:
		return daemon.Closed
	}
	return want
}
