package sockets

import (
	"net"
	"net/netip"
	"sync"
	"time"
)

// ownKeptFor is the shortest time for which a connection is remembered. No probe lasts that long.
const ownKeptFor = time.Minute

type ownConnection struct{ client, server netip.AddrPort }

// ownConnections has the connections since a time, and those of the period before.
var ownConnections struct {
	sync.Mutex
	since        time.Time
	recent, past map[ownConnection]bool
}

// NoteOwn remembers a connection that this process has just opened, so that probes and checks do not count
// as clients.
func NoteOwn(c net.Conn) {
	client, isTCP := c.LocalAddr().(*net.TCPAddr)
	server, _ := c.RemoteAddr().(*net.TCPAddr)
	if !isTCP {
		return
	}
	ownConnections.Lock()
	defer ownConnections.Unlock()
	if ownConnections.recent == nil || time.Since(ownConnections.since) > ownKeptFor {
		ownConnections.since, ownConnections.past, ownConnections.recent = time.Now(), ownConnections.recent, make(map[ownConnection]bool)
	}
	ownConnections.recent[ownConnection{plain(client.AddrPort()), plain(server.AddrPort())}] = true
}

// IsOwn reports whether this process has lately opened a connection.
func IsOwn(client, server netip.AddrPort) bool {
	ownConnections.Lock()
	defer ownConnections.Unlock()
	return ownConnections.recent[ownConnection{client, server}] || ownConnections.past[ownConnection{client, server}]
}

func plain(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
}
