package faults

import (
	"io"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"roster/integration/rig/netns"
)

// proxies are TCP proxies between the hosts and the ports of the members. They do two
// things that firewall rules cannot do: delay data, and keep connections open that
// carry nothing.
type proxies struct {
	t *testing.T
	// delay is how long each byte is delayed, in nanoseconds.
	delay atomic.Int64

	mu    sync.Mutex
	alive []*atomic.Bool
}

// between sends the connections from these hosts to a port through a proxy.
func (w *proxies) between(address string, hosts ...*netns.Host) {
	w.t.Helper()
	listener, err := net.Listen("tcp", net.JoinHostPort(netns.Hub, "0"))
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = listener.Close() }) // the test is over
	target, port, err := net.SplitHostPort(address)
	if err != nil {
		w.t.Fatal(err)
	}
	to := net.JoinHostPort(netns.Hub, strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)) // it listens on TCP
	for _, host := range hosts {
		host.Run("iptables", "-w", "-t", "nat", "-A", "OUTPUT", "-p", "tcp", "-d", target, "--dport", port, "-j", "DNAT", "--to-destination", to)
	}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go w.forward(conn, address)
		}
	}()
}

// silence makes all open connections carry nothing from now on. They stay open, and new
// connections work.
func (w *proxies) silence() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, one := range w.alive {
		one.Store(false)
	}
	w.alive = nil
}

func (w *proxies) forward(from net.Conn, address string) {
	to, err := net.DialTimeout("tcp", address, 10*time.Second)
	if err != nil {
		_ = from.Close() // as if no process listened
		return
	}
	alive := &atomic.Bool{}
	alive.Store(true)
	w.mu.Lock()
	w.alive = append(w.alive, alive)
	w.mu.Unlock()
	for _, way := range [][2]net.Conn{{from, to}, {to, from}} {
		go func() {
			w.copy(way[0], way[1], alive)
			if alive.Load() {
				_ = from.Close() // when one side closes, close the other
				_ = to.Close()
			}
		}()
	}
}

// chunk is a part of the data, and the time when it must be sent.
type chunk struct {
	text []byte
	due  time.Time
}

// copy ends when the connection does. It also reads from a silenced connection, and
// drops the data.
func (w *proxies) copy(from io.Reader, to io.Writer, alive *atomic.Bool) {
	pieces := make(chan chunk, 1024)
	written := make(chan struct{})
	go func() {
		defer close(written)
		for p := range pieces {
			time.Sleep(time.Until(p.due)) // the delay of the network
			if alive.Load() {
				_, _ = to.Write(p.text) // the reader notices a closed connection
			}
		}
	}()
	for {
		text := make([]byte, 32<<10)
		n, err := from.Read(text)
		if n > 0 {
			pieces <- chunk{text[:n], time.Now().Add(time.Duration(w.delay.Load()))}
		}
		if err != nil {
			close(pieces)
			<-written
			return
		}
	}
}
