package judge

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// Topology is what the operator has written in a topology file.
type Topology struct {
	// Floors has an entry for each service of a pool, and for each of its floors over a place.
	Floors                   map[Part]int
	DrainTimeouts            map[string]time.Duration
	DrainDelay, ReplaceAfter time.Duration
	SafeModeMax              time.Duration
	// Canary is true if a change must begin with a canary. Bake is that of a canary.
	Canary bool
	Bake   time.Duration
	// SafeModeAbove is in percent.
	SafeModeAbove     int
	Repair, Rebalance Automation
	// UsersOff is true if a pool has `users: off`.
	UsersOff bool
	// EvensOut is true if imap has rebalance_sessions. Idle is its drain_idle.
	EvensOut bool
	Idle     time.Duration
}

// Automation says whether Roster may make a kind of move by itself.
type Automation bool

// Values of Automation.
const (
	Auto    Automation = false
	Approve Automation = true
)

// Part names the nodes that count for a floor. An empty Region or Zone means all.
type Part struct {
	Service, Region, Zone string
	// Per is true if the floor holds only for the places that have the service.
	Per bool
}

func (p Part) has(h Host) bool {
	return cmp.Or(p.Region, h.Region) == h.Region && cmp.Or(p.Zone, h.Zone) == h.Zone
}

func (p Part) isPlace() bool { return p.Region != "" || p.Zone != "" }

// String names the part for people.
func (p Part) String() string {
	return strings.TrimSuffix(p.Service+" in "+cmp.Or(p.Zone, p.Region), " in ")
}

func sortedParts(floors map[Part]int) []Part {
	return slices.SortedFunc(maps.Keys(floors), func(a, b Part) int { return cmp.Compare(a.String(), b.String()) })
}

func (t Topology) places(service string) bool {
	_, placed := t.Floors[Part{Service: service}]
	return placed
}
