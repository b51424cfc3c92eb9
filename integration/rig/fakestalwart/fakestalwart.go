// Package fakestalwart behaves like the mail server Stalwart, versions 1.x and 0.16,
// towards clients, probes and operators. Tests use it where the real program is missing
// or too slow.
//
// It reads the same config, sends the same answers, accepts the same signals and
// management calls, and has the same limits and bans. It accepts, queues and delivers
// mail, so that tests can count lost messages. Processes of one cluster share a
// [Store].
//
// It has two forms. cmd/stalwart is a program with the command line of the real one.
// [Cluster] runs processes in memory, for tests in virtual time.
//
// It differs from Stalwart in three intended ways. It refuses two live processes with
// one host name. It sends mail for other servers only to a relay host. It understands
// expressions in the config only in the forms that Roster writes. Its background
// tasks have no effect, and its only metrics are the numbers of connections.
//
// The contract tests in agent/mailserver/stalwart run against it and against the real program.
package fakestalwart

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// DefaultVersion is the newest version that the fake knows.
const DefaultVersion = "1.4.0"

// Options has the config of a process, and its connections to the outside.
type Options struct {
	// Version is the version that the process behaves like. Empty: DefaultVersion.
	Version string
	// Config is the path of the config file.
	Config string
	Store  *Store
	// Env looks up a variable of the environment.
	Env func(name string) string
	// Listen opens a port, which other processes may share.
	Listen func(address string) (net.Listener, error)
	// Dial connects to the relay host.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	Log  io.Writer
}

// Errors of Start.
var (
	// ErrStoreAway means that the process cannot reach the store, and so cannot read
	// its settings.
	ErrStoreAway = errors.New("Failed to read database configuration: PostgreSQL error (store.postgresql-error): " + //nolint:staticcheck // as Stalwart writes it
		"reason = error connecting to server")
	// ErrNodeTaken means that a live process has the same host name.
	ErrNodeTaken = errors.New("another live process has this identity; the real Stalwart would go on and mix up ids")
)

// Process is one running Stalwart.
type Process struct {
	Options
	is016    bool
	node     string // its host name
	id       int    // its node id
	outbound bool   // it has a queue runner
	identity io.Closer
	tls      atomic.Pointer[tls.Config]
	current  atomic.Pointer[config]
	reloads  sync.Mutex // one at a time

	alive       context.Context // ends with the process
	kill        context.CancelFunc
	work        sync.WaitGroup
	queue       queue
	known       sync.Map // recipients that were found in the store; they are not looked up again
	logins      sync.Map // a lastLogin for each name and password
	subscribed  sync.Map // the ids of EWS subscriptions, which no other process knows
	newTask     broadcast
	newIndexing broadcast
	push        pushTargets
	sending     atomic.Int32 // deliveries to other servers
	mail        broadcast    // a mailbox may have new messages
	listen      []net.Listener

	descriptions sync.Map // of accounts, by id
	deaf         bool     // only handleNotice uses it

	mu       sync.Mutex
	sessions map[*session]bool
}

// Start starts a process. It returns when all ports are open, or logged as taken.
func Start(o Options) (*Process, error) {
	o.Version = cmp.Or(o.Version, DefaultVersion)
	p := &Process{Options: o, is016: strings.HasPrefix(o.Version, "0."), sessions: map[*session]bool{}}
	if err := p.readFile(); err != nil {
		return nil, err
	}
	if p.away() {
		return nil, ErrStoreAway
	}
	for range 10 { // a process that lists the nodes holds the file for a moment
		if identity, ok := p.Store.hold("node/"+p.node, os.O_CREATE); ok {
			p.identity = identity
			if err := p.start(); err != nil {
				return nil, errors.Join(err, identity.Close())
			}
			return p, nil
		}
		time.Sleep(10 * time.Millisecond)
	}
	return nil, fmt.Errorf("%s: %w", p.node, ErrNodeTaken)
}

func (p *Process) start() error {
	if err := p.addDefaults(); err != nil {
		return err
	}
	if err := p.deleteExpiredCertificates(); err != nil {
		return err
	}
	heard := p.Store.busSize()
	c, problems, err := p.readConfig()
	if err != nil {
		return err
	}
	p.current.Store(c)
	for key, problem := range problems {
		p.log("ERROR", "Configuration error (config.build-error)", "key", key, "reason", problem)
	}
	p.log("INFO", "Starting Stalwart Server (server.startup)", "version", p.Version)
	if err := p.loadCertificate(c); err != nil {
		return err
	}
	p.alive, p.kill = context.WithCancel(context.Background())
	p.queue.due = make(chan struct{}, 1)
	if p.outbound = c.outbound; p.outbound {
		p.work.Go(p.deliverQueue)
	}
	p.startPush()
	p.work.Go(func() { p.Store.subscribe(p.alive, heard, p.handleNotice) })
	p.work.Go(p.renewLease)
	p.startTasks()
	for _, l := range c.listeners {
		if l.trusted == nil {
			l.trusted = c.trusted // a reload does not change it
		}
		for _, address := range l.bind {
			p.open(l, address)
		}
	}
	return nil
}

// open opens a port. If the port is taken, the process continues without it.
func (p *Process) open(l listener, address string) {
	ln, err := p.Listen(address)
	if err != nil {
		p.log("ERROR", "Network listener error (network.listen-error)", "listenerId", l.name, "reason", fmt.Sprintf("Failed to listen on %s: %v", address, err))
		return
	}
	p.log("INFO", "Network listener started (network.listen-start)", "listenerId", l.name, "localAddress", ln.Addr(), "tls", l.implicitTLS)
	p.listen = append(p.listen, ln)
	p.work.Go(func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			p.work.Go(func() { p.serve(conn, l) })
		}
	})
}

// Stop ends the process as SIGTERM does. The ports close at once, each IMAP and SMTP
// session gets a goodbye, and the process ends one second later.
func (p *Process) Stop() {
	p.log("INFO", "Shutting down Stalwart Server v"+p.Version+" (server.shutdown)")
	for _, l := range p.listen {
		_ = l.Close()
	}
	p.mu.Lock()
	open := make([]*session, 0, len(p.sessions))
	for s := range p.sessions {
		open = append(open, s)
	}
	p.mu.Unlock()
	for _, s := range open {
		go s.closeOnShutdown()
	}
	time.Sleep(time.Second)
	p.Kill()
}

// Kill ends the process without a goodbye to its clients.
func (p *Process) Kill() {
	p.kill()
	for _, l := range p.listen {
		_ = l.Close()
	}
	p.mu.Lock()
	for s := range p.sessions {
		s.tcp.Close()
	}
	p.mu.Unlock()
	p.work.Wait()
	p.identity.Close()
}

// handleNotice handles a notice from any process of the cluster.
func (p *Process) handleNotice(notice string) {
	if p.deaf {
		return
	}
	switch kind, sender, _ := strings.Cut(notice, " "); kind {
	case "subscriptions-lost":
		if p.deaf = p.is016; !p.deaf { // it has subscribed again, and catches up
			p.descriptions.Clear()
			p.logins.Clear()
			p.Reload()
		}
	case "index":
		p.newIndexing.send()
	case "described":
		p.descriptions.Clear()
	case "mail":
		p.mail.send()
		p.pushChange(sender)
	case "subscription":
		p.subscriptionChanged(sender)
	case "reload":
		if sender != p.node { // the sender has done it already
			p.Reload()
		}
	case "certificates":
		if c, _, err := p.readConfig(); err == nil {
			_ = p.loadCertificate(c) // the old one stays
		}
	case "invalidate":
		p.logins.Clear()
	case "blocked":
		p.reloadBlocked()
	case "pause", "resume":
		p.queue.paused.Store(kind == "pause")
		p.queue.look()
	case "queue":
		if p.outbound && p.config().outbound { // a reload can take the task, but starts no runner
			p.queue.look()
		}
	}
}

func (p *Process) config() *config { return p.current.Load() }

// broadcast wakes all goroutines that wait for it.
type broadcast struct {
	mu   sync.Mutex
	next chan struct{}
}

func (b *broadcast) wait() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = make(chan struct{})
	}
	return b.next
}

func (b *broadcast) send() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next != nil {
		close(b.next)
		b.next = nil
	}
}
