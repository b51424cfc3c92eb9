package cluster

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/checker/history"
	"roster/integration/rig/loopback"
)

// DevHeartbeat is the heartbeat of `roster dev`.
const DevHeartbeat = 500 * time.Millisecond

// Dev runs `roster dev` with these arguments, and returns its cluster when the first
// topology is settled. Its members are not separate processes.
func Dev(t testing.TB, args ...string) *Cluster {
	t.Helper()
	c := &Cluster{Name: "dev", Dir: loopback.Dir(t), t: t}
	p := newProcess(t, "dev", c.Dir, append([]string{Binary(t), "dev", "-o", "json", "--start-delay", "0s"}, args...)...)
	c.dev = p
	p.Start()
	// Cleanups run in reverse order. So `roster dev` stops before its folder and the
	// binary are deleted.
	t.Cleanup(func() {
		if p.Running() {
			p.Stop()
		}
	})
	Until(t, 2*time.Minute, "roster dev settles", func() error {
		if !p.Running() {
			t.Fatalf("roster dev ended:\n%s", p.tail(8<<10))
		}
		status, err := newestStatus(p.Log)
		if err != nil {
			return err
		}
		if len(c.Members) == 0 {
			for _, m := range status.Members {
				c.Members = append(c.Members, &Member{Address: m.Address})
			}
		}
		if !status.Settled {
			return fmt.Errorf("not settled; %s", status.line())
		}
		return nil
	})
	return c
}

// Cut runs `roster dev kill` or `roster dev revive` for a node or a member.
func (c *Cluster) Cut(verb, id string) {
	c.t.Helper()
	arguments := []string{"dev", verb, id}
	for _, m := range c.Members {
		arguments = append(arguments, "--member", m.Address)
	}
	Run(c.t, arguments...).OK(c.t)
}

// PageLink returns the link to the web page that `roster dev` printed.
func (c *Cluster) PageLink() string { return c.DevNote("Web page: ") }

// DevNote returns the rest of the line with this beginning that `roster dev` printed.
func (c *Cluster) DevNote(begin string) string {
	c.t.Helper()
	text, err := os.ReadFile(c.dev.Log)
	if err != nil {
		c.t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, begin); ok {
			return strings.TrimSpace(rest)
		}
	}
	c.t.Fatalf("roster dev printed no line with %q", begin)
	return ""
}

// newestStatus returns the last complete status that `roster dev -o json` printed.
func newestStatus(log string) (*Status, error) {
	text, err := os.ReadFile(log)
	if err != nil {
		return nil, fmt.Errorf("read the log: %w", err)
	}
	var newest *Status
	decoder := json.NewDecoder(bufio.NewReader(bytes.NewReader(justJSON(text))))
	for decoder.More() {
		var status Status
		if err := decoder.Decode(&status); err != nil {
			break // the last status is not complete yet
		}
		newest = &status
	}
	if newest == nil {
		return nil, fmt.Errorf("no status printed yet")
	}
	return newest, nil
}

// justJSON removes the notes, which do not begin with a brace, a bracket or white
// space.
func justJSON(text []byte) []byte {
	var out []byte
	for line := range bytes.Lines(text) {
		if bytes.ContainsAny(line[:1], "{}[] \t\"") {
			out = append(out, line...)
		}
	}
	return out
}

// NodeTargets returns the addresses of these services on all registered nodes,
// according to the nodes' claims in `roster node list -o json`.
func (c *Cluster) NodeTargets(services ...string) []history.Target {
	c.t.Helper()
	var list struct {
		Nodes []struct {
			ID     string `json:"id"`
			Claims struct {
				Services []struct {
					Name      string `json:"name"`
					Endpoints []struct {
						Host string `json:"host"`
						Port int    `json:"port"`
						Path string `json:"path"`
					} `json:"endpoints"`
				} `json:"services"`
			} `json:"claims"`
		} `json:"nodes"`
	}
	if err := c.JSON(&list, "node", "list"); err != nil {
		c.t.Fatal(err)
	}
	var targets []history.Target
	for _, n := range list.Nodes {
		for _, s := range n.Claims.Services {
			if !slices.Contains(services, s.Name) {
				continue
			}
			for _, e := range s.Endpoints {
				targets = append(targets, history.Target{
					Node: n.ID, Service: s.Name, Address: net.JoinHostPort(e.Host, strconv.Itoa(e.Port)),
					Protocol: protocols[s.Name], Path: e.Path,
				})
			}
		}
	}
	if len(targets) == 0 {
		c.t.Fatal("the nodes claim no endpoints")
	}
	return targets
}
