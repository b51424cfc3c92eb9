package trust

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/client"
	"roster/client/identity"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/load"
	"roster/integration/rig/require"
)

// short is the validity of certificates that a test waits for. A third of it is left when
// a certificate renews itself, which must be enough on a busy machine.
const short = 15 * time.Second

func TestCertificatesRenewThemselvesUnderLoad(t *testing.T) {
	require.Long(t)
	t.Parallel()
	renewUnderLoad(t, 3)
}

func TestCertificatesRenewThemselvesFiftyTimes(t *testing.T) {
	require.Soak(t)
	t.Parallel()
	renewUnderLoad(t, 50)
}

func renewUnderLoad(t *testing.T, times int) {
	t.Helper()
	c := cluster.New(t, cluster.Options{Validity: short})
	renewAdmin(t, c)
	agents := c.StartAgents(bound, cluster.Node{ID: "node-1"}, cluster.Node{ID: "node-2"}, cluster.Node{ID: "away"})
	away := agents[2]
	away.Kill()

	secure, err := identity.ClientTLS(c.Admin(), c.Name)
	if err != nil {
		t.Fatal(err)
	}
	calls := load.Start(t, load.Config{Members: addresses(c), TLS: secure, Nodes: []string{"node-1", "node-2"}})
	renewed := map[string]*counter{}
	for _, m := range c.Members {
		renewed[m.Name] = &counter{files: identity.In(m.Data)}
	}
	for _, a := range agents[:2] {
		renewed[a.Name] = &counter{files: identity.In(a.Data)}
	}
	await.Within(t, bound+time.Duration(times)*short, 100*time.Millisecond, "all certificates are renewed", func() error {
		var behind error
		for name, one := range renewed {
			if n := one.count(t); n < times {
				behind = fmt.Errorf("%s: %d of %d", name, n, times)
			}
		}
		return behind
	})
	verdict := calls.End()
	t.Logf("%d writes and %d reads, the longest wait for a write was %v", verdict.Writes, verdict.Reads, verdict.Gap)
	if err := verdict.Err(); err != nil || verdict.Failed > 0 {
		t.Errorf("%d calls failed; %v", verdict.Failed, err)
	}
	returns(t, c, away)
}

// returns lets an agent come back whose certificate ended while it was away.
func returns(t *testing.T, c *cluster.Cluster, away *cluster.Agent) {
	t.Helper()
	if !identity.In(away.Data).Expired() {
		t.Fatal("the certificate of the agent that was away has not ended")
	}
	away.Start()
	cluster.Until(t, bound, "the agent says what to do", func() error {
		text, err := os.ReadFile(away.Log)
		if err == nil && !strings.Contains(string(text), "roster token create") {
			err = fmt.Errorf("it says:\n%s", text)
		}
		return err
	})
	cluster.Run(t, "agent", "join", c.Token("agent"), "--config", away.Config).OK(t)
	c.Until(bound, "the agent is back, without a restart", func(s *cluster.Status) error {
		for _, n := range s.Nodes {
			if n.ID == away.Node.ID && n.State == "up" {
				return nil
			}
		}
		return fmt.Errorf("%+v", s.Nodes)
	})
}

// renewAdmin renews the admin's certificate, as a program does that runs for long.
func renewAdmin(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	r := client.NewRenewal(c.Admin())
	r.Ask, r.Renewed, r.Logger = connect(t, c, c.Admin()).RenewCertificate, func() {}, slog.New(slog.DiscardHandler)
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx) })
	t.Cleanup(func() { stop(); running.Wait() })
}

// counter counts how often a certificate was replaced.
type counter struct {
	files  identity.Files
	serial string
	seen   int
}

func (c *counter) count(t *testing.T) int {
	t.Helper()
	leaf, err := c.files.Leaf()
	if err != nil {
		t.Fatal(err)
	}
	if serial := leaf.SerialNumber.String(); serial != c.serial {
		c.serial = serial
		c.seen++
	}
	return c.seen - 1
}
