package mailbox

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"

	"roster/agent/daemon/builtin"
)

const (
	// maxSilence is how long a client may say nothing.
	maxSilence = 30 * time.Minute
	// maxLine limits the length of a client's line.
	maxLine = 8 << 10
)

// serveOne gives a connection to the server of a library, which wants a listener. It returns when the
// server has closed the connection.
func serveOne(conn net.Conn, serve func(net.Listener) error) {
	next := make(chan net.Conn, 1)
	next <- watchedConn{Conn: conn, closed: sync.OnceFunc(func() { close(next) })}
	_ = serve(listener{next: next, address: conn.LocalAddr()}) // it ends with net.ErrClosed
}

// listener accepts the connections of a channel, until that is closed.
type listener struct {
	next    <-chan net.Conn
	address net.Addr
}

func (l listener) Accept() (net.Conn, error) {
	conn, open := <-l.next
	if !open {
		return nil, net.ErrClosed
	}
	return conn, nil
}

func (l listener) Addr() net.Addr { return l.address }
func (listener) Close() error     { return nil }

// watchedConn calls a function when it is closed.
type watchedConn struct {
	net.Conn
	closed func()
}

func (c watchedConn) Close() error {
	defer c.closed()
	return c.Conn.Close()
}

// serveHTTP answers requests. While the service drains, it closes the connection after the next answer.
func serveHTTP(session builtin.Session, handler http.Handler) {
	server := &http.Server{Handler: handler, ReadTimeout: maxSilence, WriteTimeout: time.Minute, ErrorLog: noLog}
	stop := context.AfterFunc(session.Open, func() { server.SetKeepAlivesEnabled(false) })
	defer stop()
	serveOne(session.Conn, server.Serve)
}

// withStore answers with an error if the store is lost or the password is wrong.
func (s *Server) withStore(handle func(http.ResponseWriter, *http.Request, *Store)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		store, err := s.open()
		switch {
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		case !acceptsLogin(user, password):
			askForLogin(w)
		default:
			handle(w, r, store)
		}
	}
}

func askForLogin(w http.ResponseWriter) {
	w.Header().Set("WWW-Authenticate", `Basic realm="roster dev"`)
	http.Error(w, "log in", http.StatusUnauthorized)
}
