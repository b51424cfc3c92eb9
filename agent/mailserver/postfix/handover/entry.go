package handover

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"

	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// Port is the TCP port of an Entry, so that a firewall can name it. If it is taken, an Entry uses
// any free port.
const Port = 7425

// mostOffer is the largest size of an offer in JSON.
const mostOffer = 16 << 20

// Entry takes the messages of the nodes whose queues move to this one. It has a port only while
// there are such nodes, and talks only to their keys. It lives in the agent, so it ends with it.
type Entry struct {
	Postfix Postfix
	Key     *Key

	// keys has the fingerprints of the sources.
	keys atomic.Pointer[[]string]

	mu     sync.Mutex
	server *http.Server // nil while it is closed
	served chan struct{}
	port   uint32
}

// Admit opens the entry for these sources and no others, and returns its port. Without sources it
// closes the entry, after the messages that have begun.
func (e *Entry) Admit(ctx context.Context, sources []*v1.QueueSource) (port uint32, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	var keys []string
	for _, s := range sources {
		keys = append(keys, s.GetKey())
	}
	e.keys.Store(&keys)
	switch {
	case len(sources) == 0 && e.server != nil:
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), endWithin)
		defer cancel()
		_ = e.server.Shutdown(ctx)
		_ = e.server.Close()
		<-e.served
		e.server, e.port = nil, 0
	case len(sources) > 0 && e.server == nil:
		err = e.open(ctx, sources[0].GetHost())
	}
	return e.port, err
}

func (e *Entry) admits(key string) bool { return slices.Contains(*e.keys.Load(), key) }

func (e *Entry) open(ctx context.Context, host string) error {
	in, err := newIntake(ctx, e.Postfix)
	if err != nil {
		return err
	}
	listener, err := e.listen(host)
	if err != nil {
		return fmt.Errorf("open a port for the messages: %w", err)
	}
	server, served := &http.Server{
		Handler:           http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { e.serve(in, w, r) }),
		ReadHeaderTimeout: connectWithin, ReadTimeout: messageWithin, IdleTimeout: messageWithin, ErrorLog: log.New(io.Discard, "", 0),
	}, make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(tls.NewListener(listener, e.Key.config(e.admits))) // sources report that it does not answer
	}()
	e.server, e.served, e.port = server, served, uint32(listener.Addr().(*net.TCPAddr).Port)
	return nil
}

// listen listens at host if that is a loopback address. Otherwise it listens at all addresses,
// because host may be translated, and sources may use different ones.
func (e *Entry) listen(host string) (net.Listener, error) {
	if e.Postfix.Simulation != nil {
		return e.Postfix.Simulation.Listen(Port)
	}
	if !hostport.IsLoopbackHost(host) {
		host = ""
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(Port)))
	if errors.Is(err, syscall.EADDRINUSE) {
		return net.Listen("tcp", net.JoinHostPort(host, "0"))
	}
	return listener, err
}

func (e *Entry) serve(in *intake, w http.ResponseWriter, r *http.Request) {
	// The connection may be older than the end of its move.
	if !e.admits(fingerprint(r.TLS.PeerCertificates[0])) {
		http.Error(w, "no queue of this node moves here", http.StatusForbidden)
		return
	}
	a := answer{Receipts: in.receipts.id, Compares: true}
	o, content, err := readOffer(r.Body)
	if err == nil {
		// Postfix's answer must reach the receipt, also if the source is gone.
		a.Taken, err = in.answer(context.WithoutCancel(r.Context()), r.URL.Path, o, content)
	}
	if err != nil && !errors.As(err, &a.Stay) {
		a.Error, a.Unknown = err.Error(), errors.Is(err, errNoReceipt)
	}
	_, _ = io.Copy(io.Discard, r.Body) // a client that still writes may miss the answer
	_ = json.NewEncoder(w).Encode(a)
}

func readOffer(body io.Reader) (o offer, content io.Reader, err error) {
	head := bufio.NewReader(io.LimitReader(body, mostOffer))
	line, err := head.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(line, &o)
	}
	if o.Deliveries != nil && len(o.Deliveries.Recipients) != len(o.Recipients) {
		err = errors.New("it does not have one delivery for each recipient")
	}
	if err != nil {
		return o, nil, fmt.Errorf("read the envelope: %w", err)
	}
	return o, io.MultiReader(head, body), o.validate()
}
