package main

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/client"
	"roster/client/identity"
	"roster/cmd/internal/terminal"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/server"
	"roster/server/trust/authority"
)

// passphrase is the passphrase of all recovery files. A test that sets the variable to
// something else must not be parallel.
const passphrase = "correct horse battery"

func init() { must(os.Setenv(terminal.PassphraseVariable, passphrase)) }

// ownCluster is a cluster with its own authority, whose members run in the test's process.
type ownCluster struct {
	t     *testing.T
	dir   string
	first *ownMember
}

type ownMember struct {
	name, dir, address, raft string
	// http is the address of the HTTP port, or empty.
	http      string
	dns       server.DNSConfig
	maxSchema uint32
	member    *server.Member
	stop      func()
}

func startOwnCluster(t *testing.T, initFlags ...string) *ownCluster {
	t.Helper()
	c := &ownCluster{t: t, dir: t.TempDir()}
	c.first = c.newMember("m1")
	c.ok(c.first.with(append([]string{"init", "--cluster", "c"}, initFlags...)...)...)
	c.start(c.first)
	c.admin("ca", "status")
	return c
}

// newMember returns a member whose data folder does not exist yet.
func (c *ownCluster) newMember(name string) *ownMember {
	return &ownMember{name: name, dir: filepath.Join(c.t.TempDir(), "new", "data"), address: loopback.FreeAddress(c.t), raft: loopback.FreeAddress(c.t)}
}

// with returns a command with the member's folder, name and addresses. Flags in args win.
func (m *ownMember) with(args ...string) []string {
	return append([]string{"--data", m.dir, "--name", m.name, "--address", m.address, "--raft-address", m.raft, "--timeout", "1m"}, args...)
}

func (c *ownCluster) start(m *ownMember) {
	c.t.Helper()
	var err error
	if m.member, err = server.New(server.Config{Dir: m.dir, HTTPListen: m.http, DNS: m.dns, MaxSchema: m.maxSchema}); err != nil {
		c.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = m.member.Run(ctx) })
	m.stop = func() { cancel(); running.Wait() }
	c.t.Cleanup(m.stop)
}

func (c *ownCluster) ok(args ...string) string {
	c.t.Helper()
	out, err := verb(c.t, args...)
	if err != nil {
		c.t.Fatalf("roster %s: %v", strings.Join(args, " "), err)
	}
	return out
}

// as runs a command with the certificate in a folder.
func (c *ownCluster) as(dir string, args ...string) (string, error) {
	files := identity.In(dir)
	args = append(slices.Clone(args), "--member", c.first.address, "--ca", files.CA, "--cert", files.Cert, "--key", files.Key, "--timeout", "1m")
	// On a busy host, an election or a closed connection can interrupt a call. An operator
	// would run the command again.
	for try := 1; ; try++ {
		if out, err := verb(c.t, args...); try == 3 || !errors.Is(err, client.ErrUnknownOutcome) {
			return out, err
		}
	}
}

func (c *ownCluster) adminDir() string { return authority.AdminFolder(c.first.dir) }

func (c *ownCluster) admin(args ...string) string {
	c.t.Helper()
	out, err := c.as(c.adminDir(), args...)
	if err != nil {
		c.t.Fatalf("roster %s: %v", strings.Join(args, " "), err)
	}
	return out
}

func (c *ownCluster) token(role string) string {
	c.t.Helper()
	return strings.TrimSpace(c.admin("token", "create", role))
}

// user creates a user, and returns the folder.
func (c *ownCluster) user(name, role string) string {
	c.t.Helper()
	dir := filepath.Join(c.t.TempDir(), name)
	c.admin("user", "create", name, "--role", role, "--out", dir)
	return dir
}

// join adds a member without starting it, so it has no vote.
func (c *ownCluster) join(name string) *ownMember {
	c.t.Helper()
	m := c.newMember(name)
	c.ok(m.with("join", c.token("member"))...)
	return m
}

// addVoter adds and starts a member, and waits for its vote.
func (c *ownCluster) addVoter(name string) *ownMember {
	c.t.Helper()
	m := c.join(name)
	c.start(m)
	c.until("a vote for "+name, func() bool {
		type member struct {
			Name  string
			Voter bool
		}
		return slices.Contains(decode[struct{ Members []member }](c.t, c.admin("member", "list", "-o", "json")).Members, member{name, true})
	})
	return m
}

// backup returns the flags with which `member restore` restores the current state.
func (c *ownCluster) backup() []string {
	c.t.Helper()
	snapshot, recovery := filepath.Join(c.t.TempDir(), "snapshot"), filepath.Join(c.t.TempDir(), "recovery")
	c.admin("ca", "export", recovery)
	c.admin("member", "snapshot", "save", snapshot)
	return []string{"member", "restore", "--from", snapshot, "--recovery-file", recovery}
}

func (c *ownCluster) until(what string, condition func() bool) {
	c.t.Helper()
	await.Within(c.t, 2*time.Minute, 50*time.Millisecond, what, func() error {
		if !condition() {
			return context.DeadlineExceeded
		}
		return nil
	})
}

func decode[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Errorf("the output is not JSON: %v\n%.200s", err, text)
	}
	return value
}

// filesIn returns the paths of all files and folders below dir.
func filesIn(dir string) (paths []string) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if _, err := os.Lstat(path); err == nil {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func writeFile(t *testing.T, path, content string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
