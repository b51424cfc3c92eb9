package cluster

import (
	"cmp"
	"fmt"
	"net"
	"path/filepath"

	"roster/integration/rig/loopback"
)

// NewMember returns a member that has not joined the cluster yet and is not in Members.
// It has a new data folder. It uses the addresses of at, or new ones if at is nil.
func (c *Cluster) NewMember(name string, at *Member) *Member {
	c.t.Helper()
	m := &Member{}
	if at != nil {
		*m = Member{Address: at.Address, RaftAddress: at.RaftAddress, place: at.place}
	} else {
		ports := loopback.Ports(c.t, 2)
		m.Address, m.RaftAddress = loopback.Address(ports[0]), loopback.Address(ports[1])
	}
	dir := cmp.Or(m.place.Dir, c.Dir)
	c.mu.Lock()
	c.further++
	m.Data = filepath.Join(dir, fmt.Sprintf("%s-%d", name, c.further))
	c.mu.Unlock()
	m.Process = newProcess(c.t, name, c.Dir, m.serverArgv(c, name)...)
	return m
}

// Moved returns a member that runs in another place or at another address from now on,
// with the same ports. data is its folder there.
func (c *Cluster) Moved(m *Member, data string, place Place) *Member {
	c.t.Helper()
	at := func(address string) string {
		_, port, err := net.SplitHostPort(address)
		if err != nil {
			c.t.Fatal(err)
		}
		return net.JoinHostPort(place.Host, port)
	}
	moved := &Member{Address: at(m.Address), RaftAddress: at(m.RaftAddress), Data: data, place: place}
	if m.HTTPAddress != "" {
		moved.HTTPAddress = at(m.HTTPAddress)
	}
	argv := append(moved.serverArgv(c, m.Name), "--listen", moved.Address, "--raft-listen", moved.RaftAddress)
	moved.Process = newProcess(c.t, m.Name, c.Dir, argv...)
	return moved
}

// Place returns the flags for a member's folder, name and addresses.
func (m *Member) Place() []string {
	return []string{"--data", m.Data, "--name", m.Name, "--address", m.Address, "--raft-address", m.RaftAddress}
}

// Join runs `roster join` for a member, with its own certificate and these additional
// flags. It names all current members.
func (c *Cluster) Join(m *Member, flags ...string) Result {
	c.t.Helper()
	args := append([]string{"join"}, m.Place()...)
	for _, address := range c.addresses() {
		args = append(args, "--member", address)
	}
	return Run(c.t, append(append(args, c.tls("member", m.Name)...), flags...)...)
}

// Output returns the end of a process's output.
func (p *Process) Output() string { return p.tail(16 << 10) }

// Ended waits until the process has ended without a signal from the test, and reports
// whether it did.
func (p *Process) Ended() bool { return p.wait(stopBound) }
