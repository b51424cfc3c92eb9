package upgrade

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"roster/fsm"
	"roster/integration/rig/cluster"
	"roster/integration/rig/frozen"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

// The frozen host runs three members without certificates, and an agent with every driver.
// Its gate keeps pop3 closed, and managesieve drains. Since schema 2, the cluster has a scaled
// pool, a DNS zone and a finished maintenance, and the agent has a permit for Stalwart's store.
// Since schema 3, it has `users`, a sender, a mail certificate, a fixed DNS record and a renderer.
// Since schema 4, it has a verifier, an incident that is over and one that goes on, a maintenance
// that kept its queues, a test of its fence, closed peer ports, a second certificate and a Stalwart 0.16.
// Since schema 5, it has `stores`, a revision with `rebalance_sessions`, and a stopped daemon with its own check.

const (
	agentDir = "/var/lib/roster/agent"
	// userIsServed is a command that passes if Dovecot's guard lets this host open a mailbox.
	userIsServed = "roster event list -o json | grep users.moved && doveadm mailbox list -u ann@example.org"
)

var (
	members = []string{"roster-server@m1", "roster-server@m2", "roster-server@m3"}
	// served has the services of the host's set, with their ports.
	served = map[string]string{"imap": "143", "jmap": "8080", "lmtp": "2024", "files": "8001", "notes": "8002"}
	// queries are the commands whose answers a fixture has, by the names of their files.
	queries = map[string]string{
		"events.json": "event list", "topology.json": "topology get", "history.json": "topology history", "maintenance.json": "maintenance status",
		"incident.json": "incident get 1", "verifiers.json": "verify list",
	}
)

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// boot boots a host with a program, the units of a source folder, and further files.
func boot(t *testing.T, network *netns.Network, roster, source string, files map[string]string) *systemd.Host {
	t.Helper()
	stalwart, err := program.Find(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if stalwart.Real() {
		t.Skip("the frozen host has no database for the real Stalwart")
	}
	unit := func(name string) string { return read(t, filepath.Join(source, "scripts/packages/units", name)) }
	all := map[string]string{
		"/usr/bin/roster":                            read(t, roster),
		"/usr/bin/stalwart":                          read(t, stalwart.As(t, program.V016).Path),
		"/etc/sysusers.d/roster.conf":                "u roster -\n",
		"/etc/systemd/system/roster-agent.service":   unit("roster-agent.service"),
		"/etc/systemd/system/roster-gate.service":    unit("roster-gate.service"),
		"/etc/systemd/system/roster-server@.service": strings.ReplaceAll(unit("roster-server.service"), "roster/member", "roster/%i"),
	}
	maps.Copy(all, files)
	h := systemd.Boot(t, network.Host(), all, "roster-gate.service")
	h.Run("systemd-sysusers")
	h.Run("sh", "-c", "umount /etc/resolv.conf; rm -f /etc/resolv.conf; echo nameserver 127.0.0.1 >/etc/resolv.conf") // the sender's checks stay on the host
	h.Run("mkdir", "-p", "/var/lib/roster", "/srv/mail/ann/mail")
	h.Run("chown", "-R", "65534:65534", "/srv/mail")
	// Fixtures have no keys, so each host gets its own second certificate.
	h.Run("sh", "-c", "cd /etc/dovecot && openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -keyout second.key -out second.crt "+
		"-subj /CN=imap.example.org -addext subjectAltName=DNS:imap.example.org")
	t.Cleanup(func() {
		if t.Failed() {
			out, _ := h.Command("sh", "-c", "roster status --all --stale; roster node get mail-1 --stale").CombinedOutput()
			t.Logf("%s", out)
		}
	})
	return h
}

func systemctl(h *systemd.Host, verb string, units ...string) {
	h.Run(append([]string{"systemctl", verb}, units...)...)
}

// ask runs a command on the host until a leader answers.
func ask(t *testing.T, h *systemd.Host, command string) (answer string) {
	t.Helper()
	cluster.Until(t, bound, "roster "+command, func() error {
		out, err := h.Command("sh", "-c", "roster "+command+" -o json").Output()
		answer = string(out)
		return err
	})
	return answer
}

// untilCommand repeats a shell command on the host until it passes.
func untilCommand(t *testing.T, h *systemd.Host, command string) {
	t.Helper()
	cluster.Until(t, bound, command, func() error {
		if out, err := h.Command("sh", "-c", command).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

// untilStatus waits for a condition of the host's cluster.
func untilStatus(t *testing.T, h *systemd.Host, what string, ok func(*cluster.Status) bool) {
	t.Helper()
	cluster.Until(t, bound, what, func() error {
		var s cluster.Status
		if err := json.Unmarshal([]byte(ask(t, h, "status")), &s); err != nil || ok(&s) {
			return err
		}
		return fmt.Errorf("ready are %v: %s", s.Ready(), s.Sentences)
	})
}

// lasting returns what later writes must not change in an answer. It drops the index of the state
// and the time of the answer. It reverses the events, so that new ones are at the end.
func lasting(t *testing.T, answer string) string {
	t.Helper()
	// A maintenance compares the stored boot id with that of the host, which has booted again.
	answer = strings.ReplaceAll(answer, `"rebooted": true`, `"rebooted": false`)
	var keys map[string]any
	if err := json.Unmarshal([]byte(answer), &keys); err != nil {
		t.Fatal(err)
	}
	delete(keys, "index")
	delete(keys, "time")
	if events, ok := keys["events"].([]any); ok {
		slices.Reverse(events)
		keys = map[string]any{"events": events}
	}
	text, _ := json.Marshal(keys) // it was JSON before
	return string(text)
}

func servesAll(s *cluster.Status) bool {
	for service := range served {
		if s.Ready()[service] != 1 {
			return false
		}
	}
	return true
}

func TestThisBuildRunsOnWhatEachReleaseStored(t *testing.T) {
	require.Long(t)
	require.Systemd(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	for i, dir := range frozen.Schemas(t, root) {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			files := frozen.Host(t, dir, "")
			migrateStalwart(files)
			files["/etc/roster/server.env"] = fmt.Sprintf("ROSTER_SERVER_FLAGS=--max-schema=%d\n", i+1)
			h := boot(t, network, cluster.Binary(t), root, files)

			// Both units become ready alone: the agent without a member, a member without a leader.
			systemctl(h, "start", "roster-agent")
			checkStoredSet(t, h, files)
			for _, member := range members {
				systemctl(h, "start", member)
			}
			checkStoredAnswers(t, h, dir)
			untilStatus(t, h, "every service is ready", func(s *cluster.Status) bool { return s.Schema == i+1 && servesAll(s) })

			h.Run("rm", "/etc/roster/server.env")
			for _, member := range members {
				systemctl(h, "restart", member)
			}
			untilStatus(t, h, "the cluster has the newest schema", func(s *cluster.Status) bool { return s.Schema == fsm.Schema && servesAll(s) })
			if hasUsers(files) {
				untilCommand(t, h, userIsServed)
				untilCommand(t, h, "roster endpoint render --format zone | grep ip4:192.0.2.7")
				untilCommand(t, h, "roster endpoint forget lb-1")
			}
			if schema := i + 1; schema >= 4 {
				untilStatus(t, h, "the Stalwart 0.16 is ready", func(s *cluster.Status) bool { return s.Ready()["webdav"] == 1 })
				untilCommand(t, h, "nft list tables | grep _peers")
				untilCommand(t, h, "roster verify forget probe-1")
			}
		})
	}
}

// migrateStalwart gives the frozen host's Stalwart 0.15 a config that Roster can start, as its operator
// would. The records that the agent has stored for that daemon stay as they are.
func migrateStalwart(files map[string]string) {
	const config = "/etc/roster/agent.yaml"
	files[config] = strings.Replace(files[config], "stalwart.toml\n", "stalwart.json\n      hostname: mail-1.example.org\n", 1)
	files["/etc/roster/stalwart.json"] = program.Stores{}.Config()
}

func hasUsers(files map[string]string) bool { return files[agentDir+"/users.json"] != "" }

// checkStoredSet checks that the agent serves what its files say, and keeps these files.
func checkStoredSet(t *testing.T, h *systemd.Host, files map[string]string) {
	t.Helper()
	for service, port := range served {
		if service == "imap" && hasUsers(files) {
			continue // a host that has booted owns no users until a member confirms them
		}
		cluster.Until(t, bound, service+" serves from the stored set", func() error {
			return h.Command("bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/"+port).Run()
		})
	}
	for _, name := range []string{"instance", "set", "daemons/stalwart/store-use.json"} {
		if was, stored := files[agentDir+"/"+name]; stored {
			if got := h.Run("cat", agentDir+"/"+name); got != strings.TrimSpace(was) {
				t.Errorf("the agent changed its file %s to %q", name, got)
			}
		}
	}
	if rules := h.Run("nft", "list", "table", "inet", "roster_gate"); !strings.Contains(rules, "110") {
		t.Errorf("the gate does not close pop3:\n%s", rules)
	}
}

// checkStoredAnswers checks that each query still prints what the release printed.
func checkStoredAnswers(t *testing.T, h *systemd.Host, dir string) {
	t.Helper()
	answers, _ := filepath.Glob(filepath.Join(dir, "*.json")) // the pattern is valid
	for _, path := range answers {
		if command := queries[filepath.Base(path)]; command != "" {
			if err := frozen.Keeps(lasting(t, read(t, path)), lasting(t, ask(t, h, command))); err != nil {
				t.Errorf("roster %s: %v", command, err)
			}
		}
	}
}
