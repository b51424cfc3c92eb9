package wire

import (
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// window limits how many bytes may be in transit in one direction.
const window = 256 << 10

// pipe is a connection with its two ends.
type pipe struct {
	net *Net

	mu   sync.Mutex
	ends [2]*end
}

// end is one end of a connection.
type end struct {
	pipe  *pipe
	other *end
	local *net.TCPAddr
	// way has the sender and the receiver of the data that it gets. delay is their latency.
	way   [2]string
	delay time.Duration

	// The mutex of the pipe guards the fields below.
	news *sync.Cond
	in   []byte // sent to it and not read yet
	// travelling counts the last bytes of in, which have not arrived. cut is true if nothing arrives.
	travelling int
	cut        bool
	closed     bool
	read       deadline
	write      deadline
}

type deadline struct {
	at    time.Time
	timer *time.Timer
}

func newPipe(n *Net, near, far *net.TCPAddr) (*end, *end) {
	p := &pipe{net: n}
	a, b := &end{pipe: p, local: near}, &end{pipe: p, local: far}
	a.other, b.other = b, a
	a.news, b.news = sync.NewCond(&p.mu), sync.NewCond(&p.mu)
	p.ends = [2]*end{a, b}
	return a, b
}

func (p *pipe) setCut(way [2]string, cut bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, e := range p.ends {
		if e.way == way {
			e.cut = cut
			e.news.Broadcast()
		}
	}
}

// Read implements net.Conn.
func (e *end) Read(b []byte) (int, error) {
	e.pipe.mu.Lock()
	defer e.pipe.mu.Unlock()
	for {
		switch {
		case e.closed:
			return 0, net.ErrClosed
		case e.read.passed():
			return 0, os.ErrDeadlineExceeded
		case e.cut:
		case len(e.in) > e.travelling:
			n := copy(b, e.in[:len(e.in)-e.travelling])
			if e.in = e.in[n:]; len(e.in) == 0 {
				e.in = nil
			}
			e.other.news.Broadcast()
			return n, nil
		case e.knowsOfClose():
			return 0, io.EOF
		}
		e.news.Wait()
	}
}

// Write implements net.Conn.
func (e *end) Write(b []byte) (n int, err error) {
	e.pipe.mu.Lock()
	defer e.pipe.mu.Unlock()
	for {
		switch {
		case e.closed:
			return n, net.ErrClosed
		case e.write.passed():
			return n, os.ErrDeadlineExceeded
		case e.knowsOfClose():
			return n, syscall.EPIPE
		case len(e.other.in) < window:
			part := b[n:min(len(b), n+window-len(e.other.in))]
			e.other.receive(part)
			if n += len(part); n == len(b) {
				return n, nil
			}
		}
		e.news.Wait()
	}
}

// knowsOfClose reports whether the other end has closed, and all its data has arrived. gRPC spins
// between a failed write and the end of its reads, and virtual time cannot pass meanwhile.
func (e *end) knowsOfClose() bool { return e.other.closed && !e.cut && e.travelling == 0 }

// receive lets data arrive after the latency. The pipe is locked.
func (e *end) receive(data []byte) {
	e.in = append(e.in, data...)
	if e.delay == 0 {
		e.news.Broadcast()
		return
	}
	e.travelling += len(data)
	time.AfterFunc(e.delay, func() {
		e.pipe.mu.Lock()
		defer e.pipe.mu.Unlock()
		e.travelling -= len(data)
		e.news.Broadcast()
	})
}

// Close implements net.Conn. The other end notices it when the path is not cut.
func (e *end) Close() error {
	e.pipe.mu.Lock()
	e.closed = true
	e.read.stop()
	e.write.stop()
	both := e.other.closed
	e.news.Broadcast()
	e.other.news.Broadcast()
	e.pipe.mu.Unlock()
	if both {
		e.pipe.net.mu.Lock()
		e.pipe.net.pipes = slices.DeleteFunc(e.pipe.net.pipes, func(p *pipe) bool { return p == e.pipe })
		e.pipe.net.mu.Unlock()
	}
	return nil
}

// LocalAddr implements net.Conn.
func (e *end) LocalAddr() net.Addr { return e.local }

// RemoteAddr implements net.Conn.
func (e *end) RemoteAddr() net.Addr { return e.other.local }

// SetDeadline implements net.Conn.
func (e *end) SetDeadline(t time.Time) error {
	e.pipe.mu.Lock()
	defer e.pipe.mu.Unlock()
	e.set(&e.read, t)
	e.set(&e.write, t)
	return nil
}

// SetReadDeadline implements net.Conn.
func (e *end) SetReadDeadline(t time.Time) error {
	e.pipe.mu.Lock()
	defer e.pipe.mu.Unlock()
	e.set(&e.read, t)
	return nil
}

// SetWriteDeadline implements net.Conn.
func (e *end) SetWriteDeadline(t time.Time) error {
	e.pipe.mu.Lock()
	defer e.pipe.mu.Unlock()
	e.set(&e.write, t)
	return nil
}

func (e *end) set(d *deadline, t time.Time) {
	d.stop()
	if d.at = t; t.IsZero() || e.closed {
		return
	}
	d.timer = time.AfterFunc(time.Until(t), func() {
		e.pipe.mu.Lock()
		defer e.pipe.mu.Unlock()
		e.news.Broadcast()
	})
}

func (d *deadline) passed() bool { return !d.at.IsZero() && !time.Now().Before(d.at) }

func (d *deadline) stop() {
	if d.timer != nil {
		d.timer.Stop()
		d.timer = nil
	}
}
