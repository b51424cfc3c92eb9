package haproxy

import (
	"errors"
	"fmt"
	"net"
	"regexp"
	"time"

	"roster/integration/rig/await"
)

var sessionLine = regexp.MustCompile(` src=(\S+) .* srv=(\S+)`)

// servers returns the server of each client, by the client's address.
func (p *Proxy) servers() (map[string]string, error) {
	text, err := p.socket.Ask(p.t.Context(), "show sess")
	servers := map[string]string{}
	for _, match := range sessionLine.FindAllStringSubmatch(text, -1) {
		servers[match[1]] = match[2]
	}
	return servers, err
}

// Server returns the server to which HAProxy has connected a client. client is the
// client's own address.
func (p *Proxy) Server(client net.Addr) (string, error) {
	servers, err := p.servers()
	server, found := servers[client.String()]
	if err == nil && !found {
		err = fmt.Errorf("HAProxy has no connection from %s", client)
	}
	return server, err
}

// SessionOn opens sessions until HAProxy has sent one to a server. The others stay open until then,
// since HAProxy may choose the server with the fewest.
func (p *Proxy) SessionOn(server string, open func() (net.Conn, error)) (conn net.Conn) {
	p.t.Helper()
	var others []net.Conn
	await.Within(p.t, patience, 20*time.Millisecond, "a session is on "+server, func() (err error) {
		if conn, err = open(); err != nil {
			return err
		}
		if got, err := p.Server(conn.LocalAddr()); got != server {
			others = append(others, conn)
			return errors.Join(err, fmt.Errorf("it is on %s", got))
		}
		return nil
	})
	for _, other := range others {
		_ = other.Close()
	}
	p.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// Crowd opens sessions at an address whose servers greet, and closes those of one server again.
// That server then has the fewest.
func (p *Proxy) Crowd(address string, sessions int, except string) (leave func()) {
	p.t.Helper()
	var all []net.Conn
	for range sessions {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			_ = conn.SetDeadline(time.Now().Add(patience)) // a closed connection fails below
			_, err = conn.Read(make([]byte, 1024))
		}
		if err != nil {
			p.t.Fatalf("open session %d: %v", len(all)+1, err)
		}
		all = append(all, conn)
	}
	servers, err := p.servers()
	if err != nil {
		p.t.Fatal(err)
	}
	for _, conn := range all {
		if servers[conn.LocalAddr().String()] == except {
			_ = conn.Close()
		}
	}
	return func() {
		for _, conn := range all {
			_ = conn.Close()
		}
	}
}
