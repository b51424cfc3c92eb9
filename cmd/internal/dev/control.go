package dev

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"roster/server/raftnode"
)

// A running `roster dev` has its own socket for commands such as kill and break.
// They do not belong in the API of a cluster, which must not be able to cut a node off.

// commands has what each verb does with its argument.
type commands map[string]func(id string) error

// control serves these commands until ctx ends.
func (c *Cluster) control(ctx context.Context) error {
	first, err := raftnode.Load(c.members[0].dir)
	if err != nil {
		return err
	}
	own := registration{Network: ownNetwork(), ClusterID: first.ClusterID, Members: c.Addresses()}
	listener, err := register(socketDir(), own)
	if err != nil {
		return err
	}
	// This removes the folder only if it is empty, that is, if no other cluster
	// runs.
	defer func() { _ = os.Remove(socketDir()) }()
	return serveControl(ctx, listener, own, commands{"kill": c.Kill, "revive": c.Revive, "break": c.Break, "fix": c.Fix, "load": c.setLoad})
}

func serveControl(ctx context.Context, listener net.Listener, own registration, all commands) error {
	defer unregister(listener.Addr().String())
	mux := http.NewServeMux()
	for verb, do := range all {
		mux.HandleFunc("POST /"+verb+"/{id}", handle(do))
	}
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	context.AfterFunc(ctx, func() { _ = server.Close() }) // this ends Serve
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve the commands of `roster dev`: %w", err)
	}
	return nil
}

func handle(do func(id string) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := do(r.PathValue("id")); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		}
	}
}

// Ask sends a command to the running `roster dev` that has these members, and this
// cluster id unless that is empty.
func Ask(ctx context.Context, verb, id string, members []string, clusterID string) error {
	socket, err := choose(registered(socketDir()), members, clusterID)
	if err != nil {
		return err
	}
	return post(ctx, socket, "/"+verb+"/"+url.PathEscape(id))
}

// post calls the control socket of a running `roster dev`.
func post(ctx context.Context, socket, path string) error {
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	}}
	defer transport.CloseIdleConnections()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://dev"+path, nil)
	if err != nil {
		return err
	}
	response, err := (&http.Client{Transport: transport}).Do(r)
	if err != nil {
		return fmt.Errorf("ask the running `roster dev`: %w", err)
	}
	defer func() { _ = response.Body.Close() }() // it was only read
	text, err := io.ReadAll(io.LimitReader(response.Body, 4<<10))
	if err == nil && response.StatusCode != http.StatusOK {
		err = errors.New(strings.TrimSpace(string(text)))
	}
	return err
}
