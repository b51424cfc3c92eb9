// Package ui serves the web page on the operator's own machine, with the operator's own
// certificate. It owns the rules for who may use this: only one browser, which opened a
// link with a secret, and no other website that is open in it. It must not know what the
// page shows. Begin reading at New. A Proxy is safe for concurrent use.
package ui

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"time"

	"google.golang.org/grpc"

	"roster/proto/pause"
	web "roster/server/http"
)

// Proxy is the page's port on loopback.
type Proxy struct {
	listener net.Listener
	page     http.Handler
	// cookie has the port in its name, since browsers send cookies to all ports of a host.
	cookie  string
	session string
	// user may use the page. If it is root, every user may, since sudo hides who it is.
	user int

	mu sync.Mutex
	// secret is in the link. It is empty after the link was opened.
	secret string
	// open is the number of requests in progress, and idleSince when it last became 0.
	open      int
	idleSince time.Time
}

// New opens a random port. Every request has the rights of api.
func New(api grpc.ClientConnInterface) (*Proxy, error) {
	page, err := web.Page(api)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for the browser: %w", err)
	}
	_, port, err := net.SplitHostPort(listener.Addr().String())
	return &Proxy{
		listener: listener, page: page, cookie: "roster-" + port, session: rand.Text(), user: os.Getuid(), secret: rand.Text(), idleSince: time.Now(),
	}, err
}

// URL returns the link to the page. It works once.
func (p *Proxy) URL() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.origin() + enterPath + p.secret
}

func (p *Proxy) origin() string { return "http://" + p.listener.Addr().String() }

// ErrIdle means that no browser has used the page for a while.
var ErrIdle = errors.New("no browser has used the page")

// Run serves the page until ctx ends. If idle is not 0, it returns ErrIdle after no page
// was open for that time.
func (p *Proxy) Run(ctx context.Context, idle time.Duration) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	server := &http.Server{
		Handler: p.guard(p.busy(p.page)), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 16 << 10,
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug), // the terminal shows the cluster
		// Streams end with ctx.
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: p.withOpener,
	}
	if idle > 0 {
		go p.endWhenIdle(ctx, idle, cancel)
	}
	context.AfterFunc(ctx, func() { _ = server.Close() }) // this ends Serve
	err := server.Serve(p.listener)
	cancel(err)
	_ = server.Close() // no connection outlives Run
	if cause := context.Cause(ctx); errors.Is(cause, ErrIdle) {
		return cause
	}
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("serve the page: %w", err)
}

func (p *Proxy) endWhenIdle(ctx context.Context, idle time.Duration, end func(error)) {
	for pause.For(ctx, idle/60) {
		p.mu.Lock()
		if p.open == 0 && time.Since(p.idleSince) >= idle {
			end(ErrIdle)
		}
		p.mu.Unlock()
	}
}

// busy counts the requests in progress. An open and visible page always has one, its live
// status.
func (p *Proxy) busy(next http.Handler) http.Handler {
	count := func(change int) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.open += change
		p.idleSince = time.Now()
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		count(1)
		defer count(-1)
		next.ServeHTTP(w, r)
	})
}

// OpenBrowser opens a link in the desktop's browser, if there is a desktop.
// Browsers do not run as root, and other users could take a link of root.
func OpenBrowser(url string) {
	program := "xdg-open"
	switch {
	case os.Getuid() == 0:
		return
	case runtime.GOOS == "darwin":
		program = "open"
	case os.Getenv("DISPLAY") == "" && os.Getenv("WAYLAND_DISPLAY") == "":
		return
	}
	opener := exec.Command(program, url)
	if opener.Start() == nil {
		go func() { _ = opener.Wait() }() // the link was printed too
	}
}
