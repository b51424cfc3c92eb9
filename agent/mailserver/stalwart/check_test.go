package stalwart_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/health/check"
	"roster/agent/mailserver/stalwart/admin"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

func nodeWithRedis(t *testing.T) *node {
	n, _ := imapNode(t, func(s settings) {
		s.users("boss")
		s.update("x:InMemoryStore", program.Object{"@type": "Redis", "url": s.redis})
	})
	return n
}

func TestContractTheCheckSeesEachLostStore(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inEachSeries(t, func(t *testing.T) {
		n := nodeWithRedis(t)
		d := n.driver()
		n.set(d, imapOpen)
		for _, fault := range []fakestalwart.Fault{fakestalwart.DatabaseRefuses, fakestalwart.RedisLost, fakestalwart.DatabaseSilent} {
			n.works(d)
			end, began := n.lose(fault), time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			if err := d.Check(ctx); !errors.Is(err, admin.ErrStore) {
				t.Errorf("%s: %v", fault, err)
			}
			cancel()
			t.Logf("%s: seen after %s", fault, time.Since(began))
			end()
		}
		n.works(d)
	})
}

func TestContractARefusedLoginHidesNoLostDatabase(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inEachSeries(t, func(t *testing.T) {
		n := nodeWithRedis(t)
		d := n.driver()
		n.set(d, imapOpen)
		n.works(d)
		write(t, n.config.GetPasswordFile(), "another password\n")
		parts := d.HealthCheck()
		if err := parts.Func(t.Context()); !errors.Is(err, check.ErrLogin) || !parts.Exempt() {
			t.Fatalf("a wrong password from loopback: %v, exempt: %v", err, parts.Exempt())
		}
		for _, fault := range []fakestalwart.Fault{fakestalwart.DatabaseRefuses, fakestalwart.DatabaseSilent} {
			n.eventually("the part without a login passes", func() error { return parts.WithoutLogin(t.Context()) })
			end := n.lose(fault)
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			if err := parts.WithoutLogin(ctx); !errors.Is(err, check.ErrUnhealthy) {
				t.Errorf("%s: %v", fault, err)
			}
			cancel()
			end()
		}
	})
}

func TestAPasswordOnTheMetricsStopsNothing(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n, _ := imapNode(t, func(s settings) {
		s.update("x:Metrics", program.Object{"prometheus": program.Object{"@type": "Enabled", "authUsername": "prom",
			"authSecret": program.Object{"@type": "Value", "secret": "scrape-secret-1"}}})
	})
	d := n.driver()
	for range 2 {
		n.set(d, imapOpen)
		pid := int(n.modes(d, imapOpen).PID)
		n.works(d)
		ended := d.Ended()
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		<-ended
	}
}

func TestChecksWriteNothingIntoStalwartsLog(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n, _ := imapNode(t, func(s settings) { s.users("boss") })
	d := n.driver()
	n.set(d, imapOpen)
	n.works(d)
	const rounds = 100
	read := func() []byte {
		text, _ := os.ReadFile(filepath.Join(n.spec.Dir, "output.log"))
		return text
	}
	before := len(read())
	for range rounds {
		n.works(d)
		n.observe(d)
	}
	n.set(d, daemon.Set{}) // Stalwart writes its buffer when it ends
	added := read()[before:]
	lines := bytes.Count(added, []byte("\n"))
	t.Logf("%d checks and observations: %d lines, %d bytes", rounds, lines, len(added))
	if lines >= rounds/2 { // the start and the stop write some
		t.Errorf("the log begins with:\n%.2000s", added)
	}
}
