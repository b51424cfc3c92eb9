package cluster

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/loopback"
)

// Options describes the cluster to start.
type Options struct {
	// Name is the name of the cluster. Empty: example-mail.
	Name string
	// Members is the number of members. 0: three.
	Members int
	// Profile is the timing profile. Empty: relaxed, since many tests share few
	// processors.
	Profile string
	// Plain starts the cluster without certificates. Members accept that only on
	// loopback.
	Plain bool
	// Validity makes the cluster issue its own certificates, which are valid this long.
	// 0: an external authority issues them.
	Validity time.Duration
	// Host is the address on which members listen. Empty: loopback.
	Host string
	// Places are where the first members run. Additional members run at Host.
	Places []Place
	// Heartbeat is how often agents report. 0: the default.
	Heartbeat time.Duration
	// HTTP makes members also listen for JSON over HTTP.
	HTTP bool
}

// Place is where one member runs.
type Place struct {
	// Host is its address.
	Host string
	// Within returns the command line that runs a command in this place. Nil: no change.
	Within func(argv ...string) []string
	// Dir is the folder for its data folder. Empty: the cluster's folder.
	Dir string
}

// Cluster is a cluster whose members and agents run as processes.
type Cluster struct {
	Name    string
	Dir     string
	Members []*Member

	t       testing.TB
	profile string
	beat    time.Duration
	// external means that certificates come from an external authority. validity is that
	// of the cluster's own certificates, or 0.
	external bool
	validity time.Duration
	// dev is the process of `roster dev`. Nil: the members are separate processes.
	dev *Process

	mu     sync.Mutex
	issued map[string]Files
	// further counts the members that Further made.
	further int
}

// Member is the process of one member.
type Member struct {
	*Process
	// Address is the address of its API, RaftAddress that of Raft, and Data its folder.
	// HTTPAddress is empty if it does not listen for HTTP.
	Address, RaftAddress, HTTPAddress, Data string

	place Place
}

// Files are the certificate files of one identity.
type Files struct{ CA, Cert, Key string }

// New starts members and waits until each of them has a vote.
func New(t testing.TB, options Options) *Cluster {
	t.Helper()
	c := Prepare(t, options)
	c.Members[0].init(c)
	c.Members[0].Start()
	c.Until(time.Minute, "the first member leads", func(s *Status) error {
		if s.leader() == "" {
			return fmt.Errorf("no leader")
		}
		return nil
	})
	for _, m := range c.Members[1:] {
		m.join(c)
		m.Start()
	}
	c.Until(2*time.Minute, "every member has a vote", func(s *Status) error {
		voters := 0
		for _, m := range s.Members {
			if m.Voter {
				voters++
			}
		}
		if voters != len(c.Members) {
			return fmt.Errorf("%d of %d members vote", voters, len(c.Members))
		}
		return nil
	})
	return c
}

// Prepare gives folders, ports and certificates to the members, and starts nothing.
func Prepare(t testing.TB, options Options) *Cluster {
	t.Helper()
	options.Name = cmp.Or(options.Name, "example-mail")
	options.Members = cmp.Or(options.Members, 3)
	options.Profile = cmp.Or(options.Profile, "relaxed")
	c := &Cluster{
		Name: options.Name, Dir: loopback.Dir(t), t: t, profile: options.Profile, beat: options.Heartbeat, issued: map[string]Files{},
		external: !options.Plain && options.Validity == 0, validity: options.Validity,
	}
	if c.external {
		c.makeAuthority()
	}
	options.Host = cmp.Or(options.Host, loopback.Host)
	for i := range options.Members {
		place := Place{Host: options.Host}
		if i < len(options.Places) {
			place = options.Places[i]
		}
		c.Members = append(c.Members, c.prepare(fmt.Sprintf("member-%d", i+1), place, options.HTTP))
	}
	return c
}

// prepare gives a folder and ports to one member.
func (c *Cluster) prepare(name string, place Place, http bool) *Member {
	ports := loopback.Ports(c.t, 3)
	at := func(i int) string { return net.JoinHostPort(place.Host, strconv.Itoa(ports[i])) }
	place.Dir = cmp.Or(place.Dir, c.Dir)
	m := &Member{Address: at(0), RaftAddress: at(1), Data: filepath.Join(place.Dir, name), place: place}
	if http {
		m.HTTPAddress = at(2)
	}
	m.Process = newProcess(c.t, name, c.Dir, m.serverArgv(c, name)...)
	return m
}

func (c *Cluster) addresses() []string {
	var addresses []string
	for _, m := range c.Members {
		addresses = append(addresses, m.Address)
	}
	return addresses
}

// Leader waits until the cluster has a leader, and returns it.
func (c *Cluster) Leader(bound time.Duration) *Member {
	c.t.Helper()
	var leader *Member
	c.Until(bound, "find the leader", func(s *Status) error {
		address := s.leader()
		i := slices.IndexFunc(c.Members, func(m *Member) bool { return m.Address == address && m.Running() })
		if i < 0 {
			return fmt.Errorf("leader is %q", address)
		}
		leader = c.Members[i]
		return nil
	})
	return leader
}

// Certs returns the certificate for a role and a name. It creates the certificate at
// the first call. The cluster must have an external authority.
func (c *Cluster) Certs(role, name string) Files {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	key := role + "/" + name
	if _, ok := c.issued[key]; !ok {
		c.issued[key] = c.issue(role, name)
	}
	return c.issued[key]
}

// File writes a file into the cluster's folder and returns its path.
func (c *Cluster) File(name, text string) string {
	c.t.Helper()
	path := filepath.Join(c.Dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return path
}
