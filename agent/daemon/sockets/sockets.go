// Package sockets finds the TCP sockets of this host that belong to a service's
// endpoints, and closes established connections. It uses the kernel's
// sock_diag(7), and its connection tracking for ports that the host forwards. It must
// not know drivers. Begin reading at At, Complete and Destroy. It holds only
// the size of its last list. Linux only.
package sockets

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"roster/internal/slice"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// State is the state of a TCP socket, as in linux/tcp_states.h.
type State byte

// States that this package uses.
const (
	Established State = 1
	Listening   State = 10
)

// Socket is a TCP socket with its local address.
type Socket struct {
	IP    netip.Addr
	Port  uint32
	Inode string
	// family and id identify the socket in requests to sock_diag.
	family byte
	id     [idSize]byte
}

// Address returns the local address as host:port.
func (s Socket) Address() string { return hostport.Join(s.IP.String(), s.Port) }

// At returns the sockets in this network namespace that are in a state and at
// one of the endpoints.
func At(state State, endpoints []*v1.Endpoint) ([]Socket, error) {
	all, err := All(state)
	return Among(all, endpoints), err
}

// All returns the sockets in this network namespace that are in a state, at any port.
func All(state State) ([]Socket, error) { return list(state) }

func list(state State, ports ...uint32) ([]Socket, error) {
	all, err := listFromDiag(state, ports...)
	if err != nil {
		// A kernel without sock_diag still has the text files in /proc, which
		// are much slower.
		return listFromProc(state)
	}
	return all, nil
}

// Waiting returns the number of connections to the endpoints that no process has accepted
// yet. It returns 0 if the kernel does not say.
func Waiting(endpoints []*v1.Endpoint) (n int) {
	at := matcher(endpoints)
	_ = eachFromDiag(nil, Listening, 0, func(s Socket, row []byte) {
		const rqueue = rowSize - 16 // idiag_rqueue
		if waiting := binary.NativeEndian.Uint32(row[rqueue:]); waiting > 0 && at(s) {
			n += int(waiting)
		}
	}, slice.Map(endpoints, (*v1.Endpoint).GetPort)...)
	return n
}

// Held reports whether a process has one of the sockets open. It returns false if the
// caller may not read the file descriptors of that process.
func Held(pid int, all []Socket) bool {
	held := HeldBy(pid)
	return slices.ContainsFunc(all, func(s Socket) bool { return held[s.Inode] })
}

// HeldBy returns the inodes of the sockets that a process has open, of any kind. It returns
// nothing if the caller may not read the file descriptors of that process.
func HeldBy(pid int) map[string]bool {
	dir := fmt.Sprintf("/proc/%d/fd", pid)
	entries, _ := os.ReadDir(dir) // the process may have ended, or belong to another user
	held := make(map[string]bool)
	for _, e := range entries {
		link, _ := os.Readlink(filepath.Join(dir, e.Name())) // the file may be closed by now
		if inode, ok := strings.CutPrefix(link, "socket:["); ok {
			held[strings.TrimSuffix(inode, "]")] = true
		}
	}
	return held
}

// Sessions has the connections of this host at one moment, including those that it forwards
// to containers.
type Sessions struct {
	established, listening []Socket
	forwards               []forward
	// forwardsErr says why forwards could not be read.
	forwardsErr error
}

// ReadSessionsAt lists the connections of this host. If ports are given, it may leave out other local ports.
func ReadSessionsAt(ports []uint32) (Sessions, error) {
	established, err := list(Established, ports...)
	listening, err2 := list(Listening, ports...)
	s := Sessions{established: established, listening: listening}
	s.forwards, s.forwardsErr = listForwards()
	return s, errors.Join(err, err2)
}

// Count returns the number of open connections at the endpoints.
func (s Sessions) Count(endpoints []*v1.Endpoint) int {
	forwarded := make(map[connection]bool)
	for _, f := range forwardsAt(s.forwards, endpoints) {
		if f.open {
			forwarded[connection{f.server, f.client}] = true
		}
	}
	local, at := 0, matcher(endpoints)
	for _, one := range s.established {
		if at(one) {
			local++
			delete(forwarded, one.connection())
		}
	}
	return local + len(forwarded)
}

// Shows reports whether this host has a listener or any connection at an endpoint. If not,
// and if the endpoint answers, its address is translated where this host cannot see it.
func (s Sessions) Shows(e *v1.Endpoint) bool {
	at := []*v1.Endpoint{e}
	return len(Among(s.listening, at)) > 0 || len(Among(s.established, at)) > 0 || len(forwardsAt(s.forwards, at)) > 0
}

// WouldShow reports whether this host would see a connection to an endpoint, even a translated
// one.
func (s Sessions) WouldShow(e *v1.Endpoint) bool {
	return s.forwardsErr == nil && len(Addresses(e.GetHost())) > 0
}
