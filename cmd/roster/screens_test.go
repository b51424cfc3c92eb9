package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"roster/cmd/internal/dev"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/table"
	"roster/cmd/internal/view"
	"roster/fsm/topology"
	"roster/integration/rig/testpty"
)

const production = `name: production
pools:
  - {name: mailbox, services: [imap, jmap, webdav], count: 5}
  - {name: smtp, services: [smtp-inbound, smtp-outbound], count: %d}
services: [{name: imap, floor: 4}]
`

// everyday has the commands that only read, and then end. @1 stands for the name of the first node.
var everyday = []string{
	"status", "status --all", "status --at 0s",
	"node list", "node get @1", "node get @4", "node get @9", "node ok-to-stop @2", "node ok-to-stop @2 @3 @5 @6",
	"event list", "incident list", "assignment list", "endpoint list", "member list", "queue list", "freeze list",
	"topology plan -f larger.yaml", "topology history", "rollout status", "maintenance status", "safe-mode status",
	"explain imap @1", "explain imap @7", "explain mailbox", "survive", "simulate --fail @5",
}

func hostName(number any) string { return fmt.Sprintf("mail-%v.fra.example.net", number) }

// tenNodes is a cluster with names as long as those of real hosts.
type tenNodes struct {
	*dev.Cluster
	t   *testing.T
	dir string
}

func startTenNodes(t *testing.T) tenNodes {
	c := tenNodes{t: t, dir: t.TempDir()}
	source := fmt.Appendf(nil, production, 3)
	c.must(os.WriteFile(filepath.Join(c.dir, "first.yaml"), source, 0o600))
	c.must(os.WriteFile(filepath.Join(c.dir, "larger.yaml"), fmt.Appendf(nil, production, 6), 0o600))
	top, err := topology.Parse("first.yaml", source)
	c.must(err)
	nodes := topology.SampleNodes(10)
	for i, n := range nodes {
		n.Id = hostName(i + 1)
		n.Claims.Region, n.Claims.Zone = "eu-central-1", fmt.Sprintf("eu-central-1%c", 'a'+i%3)
	}
	options := dev.Options{Members: 1, Nodes: nodes, Daemon: dev.Shared, ChangeMode: "live", Dir: c.dir, Version: "test"}
	c.Cluster, err = dev.Start(t.Context(), options, top)
	c.must(err)
	t.Cleanup(c.Close)
	c.await("status", "10 of 10 nodes")
	c.fits("topology apply -f first.yaml --yes --allow-shortage") // on a busy machine, a node may be late
	c.await("status -o json", `"settled": true`)
	return c
}

func (c tenNodes) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c tenNodes) args(command string, more ...string) []string {
	args := []string{"--member", c.Addresses()[0], "--timeout", "60s"}
	for arg := range strings.FieldsSeq(command) {
		if number, isNode := strings.CutPrefix(arg, "@"); isNode {
			arg = hostName(number)
		} else if strings.HasSuffix(arg, ".yaml") {
			arg = filepath.Join(c.dir, arg)
		}
		args = append(args, arg)
	}
	return append(args, more...)
}

// run returns what a command prints into a pipe.
func (c tenNodes) run(command string) string {
	c.t.Helper()
	text, err := verb(c.t, c.args(command)...)
	if text == "" || exit.Sentence(err) != "" {
		c.t.Fatalf("roster %s printed %q: %v", command, text, err)
	}
	return text
}

// onTerminal returns what a command prints on a terminal with 100 columns.
func (c tenNodes) onTerminal(command string, more ...string) string {
	c.t.Helper()
	terminal, user := testpty.Open(c.t)
	c.must(unix.IoctlSetWinsize(int(terminal.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 25, Col: 100}))
	printed := make(chan []byte)
	go func() {
		text, _ := io.ReadAll(user) // it ends with an error when the terminal is closed
		printed <- text
	}()
	root := newRoot(&shell{in: strings.NewReader(""), out: terminal, err: io.Discard, format: view.AsTable})
	root.SetArgs(c.args(command, more...))
	err := root.ExecuteContext(c.t.Context())
	_ = terminal.Close()
	text := table.Plain(strings.ReplaceAll(string(<-printed), "\r\n", "\n"))
	if text == "" || exit.Sentence(err) != "" {
		c.t.Fatalf("roster %s printed %q: %v", command, text, err)
	}
	return text
}

func (c tenNodes) await(command, text string) {
	c.t.Helper()
	waitFor(c.t, func() bool { return strings.Contains(c.run(command), text) }, func() { c.t.Log(c.run(command)) })
}

func (c tenNodes) fits(command string, more ...string) {
	c.t.Helper()
	for line := range strings.SplitSeq(c.onTerminal(command, more...), "\n") {
		if table.Width(line) > 100 {
			c.t.Errorf("roster %s has %d columns: %s", command, table.Width(line), line)
		}
		if strings.Count(line, "`")%2 != 0 && !strings.HasSuffix(line, "…") {
			c.t.Errorf("roster %s breaks a command: %s", command, line)
		}
	}
}

func TestTheEverydayCommandsFitATerminalAndAreWholeInAPipe(t *testing.T) {
	c := startTenNodes(t)
	for _, command := range everyday {
		c.fits(command)
	}

	const why = "the disks of the storage array are replaced; ask the database team before you go on"
	c.must(c.Break(hostName(1)))
	c.must(c.Kill(hostName(4)))
	c.await("status -o json", `"NODE_DOWN"`)
	c.await("node get @1", "`roster dev fix "+hostName(1))
	c.await("event list --kind incident.", "incident.began")
	c.fits("node cordon @9 --reason", why)
	c.fits("node drain @6 --reason", why)
	c.fits("freeze --for 1h --reason", why)
	c.fits("incident get 1")
	for _, command := range everyday {
		c.fits(command)
	}

	if rows := strings.Count(c.run("node list"), "\n") - 2; rows != 10 {
		t.Errorf("a pipe gets %d lines for ten nodes", rows)
	}
	for _, command := range []string{"status", "freeze list", "event list", "node get @6", "node get @9"} {
		if text := c.run(command); !strings.Contains(text, why) {
			t.Errorf("in a pipe, roster %s has no line with the whole reason:\n%s", command, text)
		}
	}
	if narrow, wide := c.onTerminal("node list"), c.onTerminal("node list --wide"); strings.Contains(narrow, "CAPACITY") || !strings.Contains(strings.ToUpper(wide), "CAPACITY") {
		t.Errorf("only --wide may show every column on this terminal:\n%s\n%s", narrow, wide)
	}
}
