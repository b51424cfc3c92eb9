package probe_test

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/health/probe"
	v1 "roster/proto/roster/v1"
)

// checkAgainst probes a server that runs in memory.
func checkAgainst(t *testing.T, e *v1.Endpoint, serve func(net.Conn)) error {
	var servers sync.WaitGroup
	defer servers.Wait()
	p := probe.Prober{Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		servers.Go(func() { defer server.Close(); serve(server) })
		return client, nil
	}}
	return p.Check(t.Context(), e)
}

func TestTheProbeWaitsForPostscreenAndDoesNotTalkFirst(t *testing.T) {
	for _, c := range []struct {
		first string
		wait  time.Duration
		want  error
	}{
		{"220-mx\r\n", 6 * time.Second, nil},
		{"220-mx\r\n", time.Minute, probe.ErrTimeout},
		{"", 6 * time.Second, nil},
		{"", 10 * time.Second, nil},
		{"", time.Minute, probe.ErrTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			err := checkAgainst(t, &v1.Endpoint{Service: "smtp-inbound"}, func(conn net.Conn) {
				if c.first != "" {
					_, _ = io.WriteString(conn, c.first)
				}
				time.Sleep(c.wait)
				_, _ = io.WriteString(conn, "220 mx\r\n")
			})
			if !errors.Is(err, c.want) {
				t.Errorf("%+v: %v", c, err)
			}
		})
	}
}

func TestAServerThatDistrustsThisHostsProxyHeaderHasNotFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		err := checkAgainst(t, &v1.Endpoint{Service: "imap", ProxyProtocol: v1.ProxyProtocol_PROXY_PROTOCOL_V2}, func(net.Conn) {})
		if !errors.Is(err, probe.ErrUnknown) || errors.Is(err, probe.ErrClosed) {
			t.Error(err)
		}
	})
}
