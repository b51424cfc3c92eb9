package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"roster/client/identity"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	"roster/integration/rig/require"
)

// wantNoTrace checks that a command fails, prints no result, and leaves dir as it was.
func wantNoTrace(t *testing.T, what, dir string, args ...string) {
	t.Helper()
	before := filesIn(dir)
	if out, err := verb(t, args...); err == nil || out != "" {
		t.Errorf("%s: %v, and it prints %.80q", what, err, out)
	}
	if after := filesIn(dir); !slices.Equal(before, after) {
		t.Errorf("%s leaves %v", what, after)
	}
}

func TestARestoreOrInitThatFailsLeavesNothing(t *testing.T) {
	require.Real(t)
	c, namesake := startOwnCluster(t), startOwnCluster(t)
	restore, other := c.backup(), namesake.backup()
	c.first.stop()
	fails := func(what string, args ...string) {
		t.Helper()
		m := c.newMember("m1")
		wantNoTrace(t, what, filepath.Dir(m.dir), m.with(args...)...)
	}
	for what, file := range map[string]string{
		"a missing recovery file":            filepath.Join(c.dir, "missing"),
		"a file that is not a recovery file": writeFile(t, filepath.Join(c.dir, "text"), "text"),
		"the file of a cluster of this name": other[len(other)-1],
	} {
		fails(what, append(slices.Clone(restore), "--recovery-file", file)...)
	}
	for _, wrong := range []string{"a wrong passphrase", ""} {
		t.Setenv(terminal.PassphraseVariable, wrong)
		fails("the passphrase "+wrong, restore...)
	}
	fails("a negative validity", "init", "--cluster", "c", "--own-authority", "--certificate-validity", "-1h")

	m := c.newMember("m1")
	writeFile(t, filepath.Join(m.dir, "admin"), "a file where the admin's folder belongs")
	wantNoTrace(t, "a certificate that cannot be written", m.dir, m.with("init", "--cluster", "c", "--own-authority")...)
}

func TestAJoinThatCannotSucceedKeepsTheToken(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c, other := startOwnCluster(t), startOwnCluster(t)
	file := writeFile(t, filepath.Join(c.dir, "file"), "")
	unfinished := filepath.Dir(writeFile(t, filepath.Join(c.dir, "unfinished", "raft.db"), ""))
	complete, foreign := c.join("m3"), other.join("m2")
	usable := func(what string) {
		t.Helper()
		type token struct{ ID string }
		tokens := decode[struct{ Tokens []token }](t, c.admin("token", "list", "-o", "json")).Tokens
		if len(tokens) != 1 {
			t.Errorf("%s has used the token", what)
		}
		for _, one := range tokens {
			c.admin("token", "revoke", one.ID)
		}
	}
	for what, flags := range map[string][]string{
		"the name of another member":    {"--name", "m1"},
		"the address of another member": {"--address", c.first.address},
		"an address with a wrong port":  {"--raft-address", "127.0.0.1:raft"},
		"an unknown member to replace":  {"--replace", "m7"},
		"a folder that cannot be made":  {"--data", filepath.Join(file, "data")},
		"a folder with leftovers":       {"--data", unfinished},
		"the folder of another member":  {"--data", complete.dir},
		"the folder of another cluster": foreign.with(),
	} {
		m := c.newMember("m2")
		wantNoTrace(t, what, filepath.Dir(m.dir), m.with(append([]string{"join", c.token("member")}, flags...)...)...)
		usable(what)
	}
	if who, err := identity.In(complete.dir).Identity(); err != nil || who.Name != complete.name {
		t.Errorf("member %s has the certificate of %v: %v", complete.name, who, err)
	}

	joined := writeFile(t, filepath.Join(c.dir, "joined.yaml"), "node: mail-1\ndir: agent\n")
	c.ok("agent", "join", other.token("agent"), "--config", joined, "--timeout", "1m")
	for what, config := range map[string]string{
		"an agent's folder of another cluster":  joined,
		"an agent's folder that cannot be made": writeFile(t, filepath.Join(c.dir, "blocked.yaml"), "node: mail-1\ndir: file/agent\n"),
	} {
		wantNoTrace(t, what, c.dir, "agent", "join", c.token("agent"), "--config", config, "--timeout", "1m")
		usable(what)
	}

	if _, err := c.as(c.adminDir(), "user", "create", "anna", "--role", "admin", "--out", filepath.Join(os.DevNull, "anna")); err == nil {
		t.Error("a user's folder that cannot be made is not an error")
	}
	if events := c.admin("event", "list", "--kind", "user.created", "-o", "json"); strings.Contains(events, "anna") {
		t.Errorf("a user without a folder was created: %s", events)
	}
}

// endless is an input without an end. It fails the test if a command reads too much.
type endless struct {
	t    *testing.T
	read int
}

func (e *endless) Read(p []byte) (int, error) {
	if e.read += len(p); e.read > 8<<20 {
		e.t.Error("the command reads without a limit")
		return 0, io.EOF
	}
	return copy(p, strings.Repeat("x", len(p))), nil
}

func TestATokenIsReadWithALimit(t *testing.T) {
	for _, args := range [][]string{{"agent", "join", "-"}, {"join", "-", "--name", "m2", "--data", t.TempDir()}} {
		root := newRoot(&shell{in: &endless{t: t}, out: io.Discard, err: io.Discard, format: view.AsTable})
		root.SetArgs(args)
		if err := root.ExecuteContext(t.Context()); !errors.Is(err, identity.ErrToken) {
			t.Errorf("%v: %.100v", args, err)
		}
	}
}

func TestCommandsThatWriteFilesPrintJSON(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	field := func(name, out string) string {
		t.Helper()
		value := decode[map[string]any](t, out)[name]
		if value == nil || value == "" {
			t.Errorf("no %s in %.100q", name, out)
		}
		text, _ := value.(string)
		return text
	}
	if _, err := identity.ParseToken(field("token", c.admin("token", "create", "agent", "-o", "json")), identity.Agent); err != nil {
		t.Error(err)
	}
	config, certs := writeFile(t, filepath.Join(c.dir, "agent.yaml"), "node: mail-1\ndir: agent\n"), filepath.Join(c.dir, "certs")
	field("identity", c.ok("agent", "join", c.token("agent"), "--config", config, "--timeout", "1m", "-o", "json"))
	field("identity", c.admin("user", "create", "anna", "--role", "viewer", "--out", filepath.Join(c.dir, "anna"), "-o", "json"))
	field("files", c.admin("ca", "export", filepath.Join(c.dir, "recovery"), "-o", "json"))
	field("files", c.ok("certs", "ca", "--cluster", "c", "--dir", certs, "-o", "json"))
	field("identity", c.ok("certs", "member", "m1", "--dir", certs, "-o", "json"))
	field("cluster_id", c.ok(c.newMember("m1").with("init", "--cluster", "d", "-o", "json")...))
	field("cluster_id", c.ok(c.newMember("m2").with("join", c.token("member"), "-o", "json")...))
	restore := c.backup()
	c.first.stop()
	field("cluster_id", c.ok(c.newMember("m1").with(append(restore, "-o", "json")...)...))
	field("cluster_id", c.ok("member", "recover", "--data", c.first.dir, "--yes", "-o", "json"))
}
