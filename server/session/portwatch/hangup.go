package portwatch

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/peer"
)

// Listen returns a listener whose connections remember whether the other side closed them.
// The kernel does that for a process that ends. A firewall resets connections, or drops packets.
func Listen(l net.Listener) net.Listener { return listener{l} }

type listener struct{ net.Listener }

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	watched := &conn{Conn: c, local: &localAddr{Addr: c.LocalAddr()}}
	if tcp, is := c.(*net.TCPConn); is {
		return tcpConn{watched, tcp}, nil
	}
	return watched, nil
}

type conn struct {
	net.Conn
	local *localAddr
}

type tcpConn struct {
	*conn
	tcp *net.TCPConn
}

// localAddr carries the state of a connection to gRPC handlers, which see only its addresses.
type localAddr struct {
	net.Addr
	hungUp atomic.Bool
}

func (c *conn) LocalAddr() net.Addr { return c.local }

func (c *conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if errors.Is(err, io.EOF) {
		c.local.hungUp.Store(true)
	}
	return n, err
}

// ReadOnReady lets gRPC wait for data without a buffer, as it does with a *net.TCPConn. That
// saves 32 KiB for each session without TLS.
func (c tcpConn) ReadOnReady(size int, pool mem.BufferPool) (*[]byte, int, error) {
	raw, err := c.tcp.SyscallConn()
	if err != nil {
		return nil, 0, err
	}
	var b *[]byte
	var n int
	var failed error
	err = raw.Read(func(fd uintptr) bool {
		b = pool.Get(size)
		if n, failed = unix.Read(int(fd), *b); n <= 0 {
			pool.Put(b)
		}
		return !errors.Is(failed, unix.EAGAIN)
	})
	switch {
	case err != nil:
		return nil, 0, err
	case failed != nil:
		return nil, 0, failed
	case n == 0:
		c.local.hungUp.Store(true)
		return nil, 0, io.EOF
	}
	return b, n, nil
}

// connOf returns the state of the connection of a gRPC call, or nil if Listen did not accept it.
func connOf(call context.Context) *localAddr {
	p, ok := peer.FromContext(call)
	if !ok {
		return nil
	}
	local, _ := p.LocalAddr.(*localAddr)
	return local
}
