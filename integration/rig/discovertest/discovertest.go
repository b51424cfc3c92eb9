// Package discovertest has what the tests of each mail server's discovery share.
package discovertest

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// LeftOut is the result for a port without a service.
const LeftOut = "left out"

// Port has the address of a listener, its lines in a config, and what discovery must say about it.
type Port [3]string

// Write gives the file an old time, since postconf waits for one that has just changed.
func Write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	_ = os.Chtimes(path, time.Time{}, time.Now().Add(-time.Hour))
	return path
}

// Discover returns the config and the notes for a daemon with one listener, on a host with some addresses.
type Discover func(listener netip.AddrPort, host []string) (*filev1.DaemonConfig, []string)

// Want compares what discovery says with the ports.
func Want(t *testing.T, discover Discover, ports []Port) {
	t.Helper()
	for _, p := range ports {
		listener, want := p[0], p[2]
		address, err := netip.ParseAddrPort(listener)
		if err != nil {
			address = netip.MustParseAddrPort("0.0.0.0:" + listener)
		}
		config, notes := discover(address, []string{"192.0.2.1"})
		got := strings.Join(notes, "; ")
		for _, s := range config.GetServices() {
			e := s.GetEndpoints()[0]
			got = s.GetName() + map[v1.Tls]string{v1.Tls_TLS_STARTTLS: " starttls", v1.Tls_TLS_IMPLICIT: " implicit"}[e.GetTls()] + []string{"", " v1", " v2"}[e.GetProxyProtocol()]
		}
		if got != want && (want != LeftOut || !strings.Contains(got, address.String()+" is left out")) {
			t.Errorf("%s: %q, want %q", listener, got, want)
		}
	}
}
