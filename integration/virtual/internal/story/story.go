// Package story describes one run of the simulation: a cluster, its topologies, and steps with
// their times. It draws a story from a seed, reads and writes story files, and shrinks a story
// that fails. It must not know what a step does. Begin reading at Story and Draw.
package story

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// Story is one run of the simulation.
type Story struct {
	// Comment is for people. It may have several lines.
	Comment string
	// Breaks has the signatures of the faults that the story must show. Empty: it must pass.
	Breaks  []string
	Cluster Cluster
	Hosts   []Host
	// Topologies has at least one. The first is in force before the steps begin.
	Topologies []Topology
	// Steps are sorted by time.
	Steps        []Step
	Expectations []Expectation
}

// Cluster has the settings that no step changes.
type Cluster struct {
	// Seed decides how long daemons take to start, which node each client picks, and the runtime's choices.
	Seed uint64
	// Services are those that every host can run.
	Services []string
	// Schema is the --max-schema with which the members begin. 0 means none.
	Schema uint32
	// RoundTrip sets the timing of Raft, in milliseconds.
	RoundTrip uint32
	// Latency is the time of a packet between two members. That of a host is up to three times as long.
	Latency time.Duration
	// Load is that of imap on each store, in the unit of a host's capacity. 0 means that one host can carry it.
	Load uint32
	// Sessions is the number of long sessions of imap on each store. Their clients come through Via, and Busy
	// percent of them always work. An empty Via means HAProxy, and a Busy of 0 means a few.
	Sessions, Busy uint32
	Via            string
	// Combined means that one process has all services with a store and a port.
	Combined bool
	// Writes adds a client that writes each second, and checks that no write is lost or doubled.
	Writes bool
	// Patient means that the operator ends no backoff after the last step.
	Patient bool
	// Outside means that a verifier and a balancer report to the members.
	Outside bool
	// Local means that the store of each host is its own disk.
	Local bool
	// IdleCheck means that the check of a store also works while its daemon is stopped.
	IdleCheck bool
	// Watchdog is "now" or "later" if the check of a stopped daemon starts that daemon.
	Watchdog string
	// Users makes imap a Dovecot on shared files. It is "fence" if the agents have that command, else "manual".
	Users string
	// Mailboxes changes what the agents say about mailboxes. It is empty, dovecot, unnamed or delivered.
	Mailboxes string
}

// Host is a mail host.
type Host struct {
	ID, Region, Zone, Store string
	// Member is the name of the member that runs there, or empty.
	Member string
	// Late means that the host has no agent until a step lets it join.
	Late bool
	// Empty means that it has none of the first long sessions.
	Empty bool
	// Capacity is the load that it can carry. 0 means Target.
	Capacity uint32
	// Start is how long its daemons take to start. 0 means that the seed decides.
	Start time.Duration
}

// Topology is a topology file.
type Topology struct {
	Name   string
	Source []byte
}

// Step is one fault, or one order of the operator.
type Step struct {
	// At counts from the moment when the first topology is reached.
	At   time.Duration
	Verb Verb
	// Targets are the names of hosts, members or topologies.
	Targets []string
	Options Options
}

// Options are the arguments of a line. Parse checks their values.
type Options map[string]string

// Duration returns an option that is a duration, or 0.
func (o Options) Duration(key string) time.Duration {
	d, _ := time.ParseDuration(o[key])
	return d
}

// Number returns an option that is a whole number, or 0.
func (o Options) Number(key string) uint64 {
	n, _ := strconv.ParseUint(o[key], 10, 64)
	return n
}

// For returns how long a step lasts.
func (s Step) For() time.Duration { return s.Options.Duration("for") }

// Has reports whether the story has a step with a verb.
func (s Story) Has(verb Verb) bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Verb == verb })
}

// Topology returns the source of a topology, or nil.
func (s Story) Topology(name string) []byte {
	if i := slices.IndexFunc(s.Topologies, func(t Topology) bool { return t.Name == name }); i >= 0 {
		return s.Topologies[i].Source
	}
	return nil
}

func (s Story) hostIDs() (ids []string) {
	for _, h := range s.Hosts {
		ids = append(ids, h.ID)
	}
	return ids
}

// Stores returns the stores that have users, sorted.
func (s Story) Stores() (stores []string) {
	for _, h := range s.Hosts {
		stores = append(stores, h.Store)
	}
	slices.Sort(stores)
	return slices.Compact(stores)
}

// Regions returns the regions of the hosts that are there from the start, sorted.
func (s Story) Regions() (regions []string) {
	for _, h := range s.Hosts {
		if !h.Late && h.Region != "" {
			regions = append(regions, h.Region)
		}
	}
	slices.Sort(regions)
	return slices.Compact(regions)
}

// Queues reports whether a service keeps mail on its host. All others use the host's store.
func Queues(service string) bool { return strings.HasPrefix(service, "smtp-") }

// Members are the names of the members.
var Members = []string{"m1", "m2", "m3"}

// The values that topologies and hosts share.
const (
	// Zone is the DNS zone.
	Zone = "cluster.test"
	// Metric is the figure by which pools scale, and Target is the load of one node.
	Metric = "logins"
	Target = 100
	// DownAfter is the same in all topologies.
	DownAfter = 10 * time.Second
)
