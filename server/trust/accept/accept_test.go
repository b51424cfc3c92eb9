package accept

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"roster/integration/rig/await"
)

func TestMain(m *testing.M) { await.NoLeaks(m) }

// port is a listener on loopback, with the connections that it accepted.
type port struct {
	*Listener
	t        *testing.T
	accepted chan net.Conn
}

func open(t *testing.T, most func(*Listener)) *port {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &port{Listener: New(listener, nil), t: t, accepted: make(chan net.Conn)}
	most(p.Listener)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := p.Accept()
			if err != nil {
				return
			}
			p.accepted <- conn
		}
	}()
	t.Cleanup(func() {
		_ = p.Close()
		<-done
	})
	return p
}

// dial opens a connection, and returns both of its ends.
func (p *port) dial() (client, server net.Conn) {
	p.t.Helper()
	client, err := net.Dial("tcp", p.Addr().String())
	if err != nil {
		p.t.Fatal(err)
	}
	server = <-p.accepted
	p.t.Cleanup(func() { _, _ = client.Close(), server.Close() })
	return client, server
}

// speaks sends a byte to the server, which reads it.
func speaks(t *testing.T, client, server net.Conn) {
	t.Helper()
	if _, err := client.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(server, make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
}

// closed reports whether the server has closed a connection.
func closed(t *testing.T, client net.Conn) bool {
	t.Helper()
	if err := client.SetReadDeadline(time.Now().Add(10 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	_, err := client.Read(make([]byte, 1))
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

func wantClosed(t *testing.T, clients []net.Conn, want ...bool) {
	t.Helper()
	for i, client := range clients {
		if want[i] {
			await.Within(t, time.Minute, time.Millisecond, "it is closed", func() error {
				if closed(t, client) {
					return nil
				}
				return errors.New("it is open")
			})
		} else if closed(t, client) {
			t.Errorf("connection %d is closed", i)
		}
	}
}

func TestTheNewestConnectionOfASourceClosesItsOldestOne(t *testing.T) {
	p := open(t, func(l *Listener) { l.bySource.most = 2 })
	var clients []net.Conn
	for i := range 5 {
		client, server := p.dial()
		speaks(t, client, server)
		if clients = append(clients, client); i == 0 {
			Proven(server, "one", nil)
		}
	}
	wantClosed(t, clients, false, true, true, false, false)
}

func TestUnknownSourcesLeaveRoomForKnownOnes(t *testing.T) {
	p := open(t, func(l *Listener) { l.unknown.most = 1 })
	var clients []net.Conn
	for i := range 4 {
		client, server := p.dial()
		speaks(t, client, server)
		if clients = append(clients, client); i == 1 {
			// All connections here come from one address, which is known from now on.
			Proven(server, "a member", nil)
		}
	}
	wantClosed(t, clients, true, false, false, false)
}

func TestOneCertificateHoldsABoundedNumberOfConnections(t *testing.T) {
	p := open(t, func(l *Listener) { l.byCaller.most = 2 })
	var clients []net.Conn
	for _, caller := range []string{"a", "a", "b", "a", "a"} {
		client, server := p.dial()
		speaks(t, client, server)
		Proven(server, caller, nil)
		Proven(server, caller, nil) // the server calls it for each request
		clients = append(clients, client)
	}
	wantClosed(t, clients, true, true, false, false, false)
}

func TestASilentConnectionIsClosedAndGivesItsPlaceBack(t *testing.T) {
	p := open(t, func(*Listener) {})
	silent, reads := p.dial()
	go func() { _, _ = reads.Read(make([]byte, 1)) }()
	client, server := p.dial()
	speaks(t, client, server)
	wantClosed(t, []net.Conn{silent, client}, true, false)
	_ = server.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.bySource.open)+len(p.unknown.open)+len(p.byCaller.open) != 0 {
		t.Errorf("places are taken: %v %v %v", p.bySource.open, p.unknown.open, p.byCaller.open)
	}
}

// outlastTimeout waits until another port has closed two silent connections, one after the
// other. Every earlier timer for a first byte has then run.
func outlastTimeout(t *testing.T) {
	t.Helper()
	other := open(t, func(*Listener) {})
	for range 2 {
		silent, reads := other.dial()
		go func() { _, _ = reads.Read(make([]byte, 1)) }()
		wantClosed(t, []net.Conn{silent}, true)
	}
}

func TestAKnownHostMayBeginItsHandshakeLate(t *testing.T) {
	t.Parallel()
	p := open(t, func(*Listener) {})
	client, server := p.dial()
	speaks(t, client, server)
	Proven(server, "one", nil)
	late, reads := p.dial()
	go func() { _, _ = reads.Read(make([]byte, 1)) }()
	outlastTimeout(t)
	wantClosed(t, []net.Conn{late}, false)
}

// While thousands of agents connect, handshakes wait in a queue.
func TestAConnectionThatNobodyReadsYetIsNotSilent(t *testing.T) {
	t.Parallel()
	p := open(t, func(*Listener) {})
	client, server := p.dial()
	outlastTimeout(t)
	speaks(t, client, server)
}

func TestErrorsOfOneSourceHaveOneSubject(t *testing.T) {
	subjects := map[string]bool{}
	for range 3 {
		p := open(t, func(*Listener) {})
		client, server := p.dial()
		_, _ = client.Close(), server.Close()
		_, err := server.Read(make([]byte, 1))
		subjects[Subject(server.RemoteAddr(), fmt.Errorf("handshake: %w", err))] = true
	}
	if len(subjects) != 1 {
		t.Errorf("subjects: %v", subjects)
	}
}

func TestConnectionsAreCountedByHost(t *testing.T) {
	for address, source := range map[string]string{
		"192.0.2.7:80": "192.0.2.7", "[::ffff:192.0.2.7]:80": "192.0.2.7",
		"[2001:db8:1:2:3::9]:80": "2001:db8:1:2::/64", "[fe80::1%lo]:80": "fe80::/64",
	} {
		tcp, err := net.ResolveTCPAddr("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		if got := Source(tcp); got != source {
			t.Errorf("%s is counted as %s, want %s", address, got, source)
		}
	}
}
