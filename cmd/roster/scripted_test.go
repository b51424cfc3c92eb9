package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/server/trust/authority"
)

// The tests in this file do steps of scripts that set up hosts.

func TestAJoinCanBeRepeatedAfterARotation(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	m := c.newMember("m2")
	join := m.with("join", c.token("member"))
	c.ok(join...)
	c.start(m)
	c.admin("ca", "rotate")
	c.until("both members have certificates of the new authority", func() bool {
		state := c.first.member.State()
		members, _ := authority.Waiting(state)
		return state.Authorities().GetIssuer() == 1 && len(members) == 0
	})
	if _, err := verb(t, join...); err != nil {
		t.Error(err)
	}
}

func TestARestoreWithoutAnAuthorityNeedsNoRecoveryFile(t *testing.T) {
	t.Parallel()
	c := &ownCluster{t: t, dir: t.TempDir()}
	c.first = c.newMember("m1")
	c.ok(c.first.with("init", "--cluster", "c", "--no-certificates")...)
	c.start(c.first)
	snapshot, recovery := filepath.Join(c.dir, "snapshot"), filepath.Join(c.dir, "recovery")
	c.until("the cluster is founded", func() bool { return c.first.member.State().Cluster() != nil })
	c.ok("member", "snapshot", "save", snapshot, "--member", c.first.address, "--timeout", "1m")
	c.first.stop()
	restore := []string{"member", "restore", "--from", snapshot, "--recovery-file", recovery}
	c.ok(c.newMember("m1").with(restore...)...)

	writeFile(t, recovery, "of another cluster")
	if _, err := verb(t, c.newMember("m1").with(restore...)...); err == nil {
		t.Error("a snapshot that does not belong to the recovery file is restored")
	}
}

// proxyTo returns the URL of a proxy that connects every caller to one address.
func proxyTo(t *testing.T, address string) string {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		member, err := net.Dial("tcp", address)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer member.Close()
		caller, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer caller.Close()
		fmt.Fprint(caller, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(caller, member) }()
		_, _ = io.Copy(member, caller)
	}))
	t.Cleanup(proxy.Close)
	return proxy.URL
}

func TestAnAgentThatReachesNoMemberDirectlyUsesItsProxy(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := startOwnCluster(t)
	// Nothing listens there. Without the dot, the name would be exempt from the proxy.
	_, port, _ := net.SplitHostPort(loopback.FreeAddress(t))
	config := writeFile(t, filepath.Join(c.dir, "agent.yaml"), "node: mail-1\ndir: agent\nmembers: [\"localhost.:"+port+"\"]\n")
	c.ok("agent", "join", c.token("agent"), "--config", config, "--timeout", "1m")
	// The members that the join has stored would be reached directly.
	if err := os.Remove(filepath.Join(c.dir, "agent", "set")); err != nil {
		t.Fatal(err)
	}
	agent := exec.CommandContext(t.Context(), "roster", "agent", "--config", config)
	agent.Env, agent.Stderr = append(os.Environ(), "HTTPS_PROXY="+proxyTo(t, c.first.address), "NO_PROXY=", "no_proxy="), t.Output()
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = agent.Wait() })
	c.until("the node is registered", func() bool { return c.first.member.State().Node("mail-1") != nil })
}
