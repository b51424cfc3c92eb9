package packages

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

func TestMain(m *testing.M) { cluster.Main(m) }

const (
	bound = 3 * time.Minute
	pace  = 200 * time.Millisecond
	data  = "/var/lib/roster/member"
)

// Three members and five agents, from nothing, with the commands that a person types.
func TestFiveFreshHostsBecomeACluster(t *testing.T) {
	require.Slow(t)
	require.Debian(t)
	root, deb := debian(t), build(t, "1.0.0")
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	var hosts []*systemd.Host
	var addresses []string
	for range 5 {
		on := network.Host()
		hosts = append(hosts, systemd.BootFrom(t, root, on, map[string]string{"/srv/roster.deb": read(t, deb)}))
		addresses = append(addresses, on.Address)
	}

	began, commands := time.Now(), map[string]int{}
	run := func(host int, kind string, arguments ...string) string {
		t.Helper()
		commands[kind]++
		return hosts[host].Run(append(strings.Fields(kind), arguments...)...)
	}
	place := func(member int) []string {
		return []string{
			"--data", data, "--name", fmt.Sprintf("m%d", member+1),
			"--address", addresses[member] + ":7401", "--raft-address", addresses[member] + ":7400",
		}
	}
	for i := range hosts {
		run(i, "dpkg --install", "/srv/roster.deb")
	}
	run(0, "roster init", append(place(0), "--cluster", "mail")...)
	run(0, "systemctl enable --now", "roster-server")
	await.Within(t, bound, pace, "the first member leads and has its authority", func() error {
		if out, err := hosts[0].Command("roster", "token", "create", "member").CombinedOutput(); err != nil {
			return errors.New(string(out))
		}
		return nil
	})
	token := func(arguments ...string) string {
		out := run(0, "roster token create", arguments...)
		for line := range strings.Lines(out) {
			if strings.HasPrefix(line, "roster-") {
				return strings.TrimSpace(line)
			}
		}
		t.Fatalf("no token in %s", out)
		return ""
	}
	members := token("member", "--uses", "2")
	for i := 1; i < 3; i++ {
		run(i, "roster join", append([]string{members}, place(i)...)...)
		run(i, "systemctl enable --now", "roster-server")
	}
	agents := token("agent", "--uses", "5")
	for i := range hosts {
		run(i, "roster agent join", agents)
		run(i, "systemctl enable --now", "roster-agent")
	}
	await.Within(t, bound, pace, "three members vote and five nodes are up", func() error {
		status := hosts[0].Run("roster", "status")
		if !strings.Contains(status, "5 of 5 nodes and 3 of 3 members") {
			return fmt.Errorf("status:\n%s", status)
		}
		return nil
	})
	total := 0
	for _, n := range commands {
		total += n
	}
	t.Logf("from the package to a cluster: %d commands, %s: %v", total, time.Since(began).Round(time.Second), commands)

	for i := range 3 {
		if err := withoutCertificate(addresses[i] + ":7401"); err == nil || !strings.Contains(err.Error(), "certificate required") {
			t.Errorf("member %d and a caller without a certificate: %v", i+1, err)
		}
	}
}

// withoutCertificate connects to a member without a certificate, and returns its refusal.
func withoutCertificate(address string) error {
	conn, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	// With TLS 1.3, the refusal arrives after the client's handshake.
	_, err = io.ReadAll(conn)
	return err
}
