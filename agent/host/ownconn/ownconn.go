// Package ownconn remembers the connections that this process has opened to its host's daemons, so
// that probes and checks do not count as clients. It must not know what they are for. All functions
// are safe for concurrent use.
package ownconn

import (
	"net"
	"net/netip"
	"sync"
	"time"
)

// keptFor is the shortest time for which a connection is remembered. No probe lasts that long.
const keptFor = time.Minute

type connection struct{ client, server netip.AddrPort }

// opened has the connections since a time, and those of the period before.
var opened struct {
	sync.Mutex
	since        time.Time
	recent, past map[connection]bool
}

// Note remembers a connection that this process has just opened.
func Note(c net.Conn) {
	client, isTCP := c.LocalAddr().(*net.TCPAddr)
	server, _ := c.RemoteAddr().(*net.TCPAddr)
	if !isTCP {
		return
	}
	opened.Lock()
	defer opened.Unlock()
	if opened.recent == nil || time.Since(opened.since) > keptFor {
		opened.since, opened.past, opened.recent = time.Now(), opened.recent, make(map[connection]bool)
	}
	opened.recent[connection{plain(client.AddrPort()), plain(server.AddrPort())}] = true
}

// Opened reports whether this process has lately opened a connection.
func Opened(client, server netip.AddrPort) bool {
	opened.Lock()
	defer opened.Unlock()
	return opened.recent[connection{client, server}] || opened.past[connection{client, server}]
}

func plain(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr().Unmap().WithZone(""), a.Port())
}
