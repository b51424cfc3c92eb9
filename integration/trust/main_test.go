// Package trust tests clusters that issue their own certificates: renewal, join tokens
// and revocation. Members and agents are separate processes. The tests use Roster's
// binary and the Go client.
package trust

import (
	"testing"
	"time"

	"roster/client"
	"roster/client/identity"
	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }

// bound is the longest time to wait for anything, even on a busy machine.
const bound = 2 * time.Minute

// connect returns a client with these certificate files. Without members, it uses all.
func connect(t *testing.T, c *cluster.Cluster, files identity.Files, members ...string) *client.Client {
	t.Helper()
	secure, err := identity.ClientTLS(files, c.Name)
	if err != nil {
		t.Fatal(err)
	}
	if len(members) == 0 {
		members = addresses(c)
	}
	api, err := client.New(client.Config{Members: members, TLS: secure})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = api.Close() }) // no call is in progress
	return api
}

func addresses(c *cluster.Cluster) (all []string) {
	for _, m := range c.Members {
		all = append(all, m.Address)
	}
	return all
}
