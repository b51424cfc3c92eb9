package dev

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// A running `roster dev` has its own socket for the commands kill and revive.
// They do not belong in the API of a cluster.

// socketDir returns the folder with the sockets of this user's running
// clusters.
func socketDir() string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("roster-dev-%d", os.Getuid()))
}

// control serves kill and revive until ctx ends.
func (c *Cluster) control(ctx context.Context) error {
	listener, err := listenControl(socketDir())
	if err != nil {
		return err
	}
	// This removes the folder only if it is empty, that is, if no other cluster
	// runs.
	defer func() { _ = os.Remove(socketDir()) }()
	mux := http.NewServeMux()
	mux.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, strings.Join(c.Addresses(), ",")) // the caller may be gone
	})
	mux.HandleFunc("POST /kill/{id}", c.handle(c.Kill))
	mux.HandleFunc("POST /revive/{id}", c.handle(c.Revive))
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	context.AfterFunc(ctx, func() { _ = server.Close() }) // this ends Serve
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve kill and revive: %w", err)
	}
	return nil
}

// listenControl opens this process's socket. It tries again if another cluster
// removed the folder at the same time.
func listenControl(dir string) (net.Listener, error) {
	path := filepath.Join(dir, fmt.Sprintf("%d.sock", os.Getpid()))
	for try := 1; ; try++ {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, fmt.Errorf("make the folder of control sockets: %w", err)
		}
		_ = os.Remove(path) // an old process with the same pid may have left it
		listener, err := net.Listen("unix", path)
		switch {
		case err == nil:
			return listener, nil
		case try == 3 || !errors.Is(err, fs.ErrNotExist):
			return nil, fmt.Errorf("listen for kill and revive: %w", err)
		}
	}
}

func (c *Cluster) handle(do func(id string) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := do(r.PathValue("id")); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		}
	}
}

// ErrNoCluster means that this user has no running `roster dev`.
var ErrNoCluster = errors.New("no `roster dev` of this user runs here: start one in another shell")

// Ask sends kill or revive to a running `roster dev`. It asks the one that has one
// of these members. Without members, only one may run.
func Ask(ctx context.Context, verb, id string, members []string) error {
	found, err := filepath.Glob(filepath.Join(socketDir(), "*.sock"))
	if err != nil {
		return err
	}
	var running []string
	matches := len(members) == 0
	for _, path := range found {
		own, err := request(ctx, path, http.MethodGet, "/members")
		switch {
		case errors.Is(err, syscall.ECONNREFUSED):
			_ = os.Remove(path) // its process has ended
			continue
		case err != nil:
			return err
		}
		running = append(running, path)
		if slices.ContainsFunc(members, func(m string) bool { return slices.Contains(strings.Split(own, ","), m) }) {
			running, matches = []string{path}, true
			break
		}
	}
	switch {
	case len(running) == 0:
		return ErrNoCluster
	case !matches:
		return fmt.Errorf("no `roster dev` that runs here has the members %s\n  fix: paste the line \"export ROSTER_MEMBERS=…\" that the right one printed, and try again", strings.Join(members, ", "))
	case len(running) == 1:
		_, err := request(ctx, running[0], http.MethodPost, "/"+verb+"/"+id)
		return err
	}
	return fmt.Errorf("%d `roster dev` of this user run here\n  fix: paste the line \"export ROSTER_MEMBERS=…\" that the right one printed, and try again", len(running))
}

// request calls the control socket of a running `roster dev`.
func request(ctx context.Context, socket, method, path string) (answer string, err error) {
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	}}
	defer transport.CloseIdleConnections()
	r, err := http.NewRequestWithContext(ctx, method, "http://dev"+path, nil)
	if err != nil {
		return "", err
	}
	response, err := (&http.Client{Transport: transport}).Do(r)
	if err != nil {
		return "", fmt.Errorf("ask the running `roster dev`: %w", err)
	}
	defer func() { _ = response.Body.Close() }() // it was only read
	text, err := io.ReadAll(io.LimitReader(response.Body, 4<<10))
	if err == nil && response.StatusCode != http.StatusOK {
		err = errors.New(strings.TrimSpace(string(text)))
	}
	return string(text), err
}
