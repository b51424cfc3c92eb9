package fakestalwart

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

// running16 is one process of 0.16 with the role "node": the fake, or the real program.
type running16 struct {
	program.Settings
	dial server
	role string // its id
	host *host
}

func TestLimitsMetricsTasksAndLogOf16(t *testing.T) {
	require.Long(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	// The test has its own mounts, so this machine's folder stays as it is.
	if out, err := exec.Command("sh", "-c", "mount -t tmpfs none /var/log && mkdir /var/log/stalwart").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	p := newHost(t)
	p.Need(t, "0.16")
	r := running16{Base: "http://127.0.0.1:8080", Password: "secret", dial: on(netns.Hub), host: p}
	config := filepath.Join(p.dir, "config.json")
	must(t, os.WriteFile(config, []byte(p.stores.Config16()), 0o600))
	must(t, p.Prepare(config, "secret", []string{"FAKE_STORE=" + filepath.Join(p.dir, "store")}, func(now program.Settings) (err error) {
		all := program.Object{"@type": "EnableAll"}
		r.role, err = now.Create("x:ClusterRole", program.Object{"name": "node", "tasks": all, "listeners": all})
		_, local := now.Create("x:MtaRoute", program.Object{"@type": "Local", "name": "local"})
		_, relay := now.Create("x:MtaRoute", program.Object{"@type": "Relay", "name": "mx", "address": netns.Hub, "port": relayPort, "protocol": "smtp"})
		redis := program.Object{"@type": "Redis", "url": fmt.Sprintf("redis://127.0.0.1:%d", p.stores.Redis)}
		return errors.Join(err, local, relay, now.Update("x:InMemoryStore", "singleton", redis), prepare16(now), now.Update("x:SpamSettings", "singleton", program.Object{"enable": false}),
			now.Update("x:Metrics", "singleton", program.Object{"prometheus": program.Object{"@type": "Enabled"}}))
	}))
	p.run(p.dir, "env", "STALWART_HOSTNAME=mail-1.example.test", "STALWART_ROLE=node", "STALWART_RECOVERY_ADMIN=admin:secret", p.Path, "--config", config)
	p.wait(netns.Hub + ":25")
	p.wait(netns.Hub + ":993")
	p.wait(netns.Hub + ":8080")
	t.Run("log", r.logsToAFile)
	t.Run("sessions", r.limitsSessions)
	t.Run("tasks", r.changesTasks)
	t.Run("metrics", r.hasMetrics)
	t.Run("version", r.hidesItsVersion)
	t.Run("relay", r.countsMailToOthers)
	t.Run("redis", r.countsErrorsOfRedis)
	t.Run("knocks", r.bansNobodyForEmptyConnections)
	t.Run("role", r.missesItsRole)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (r running16) logsToAFile(t *testing.T) {
	await.True(t, time.Minute, "the default log has the version", func() bool {
		text, _ := os.ReadFile("/var/log/stalwart/stalwart.log." + time.Now().UTC().Format(time.DateOnly))
		return regexp.MustCompile(`\(server.startup\).* version = "0\.16\.`).Match(text)
	})
}

func (r running16) limitsSessions(t *testing.T) {
	const login = "TLS\n< * OK …\n> a LOGIN ann@example.test " + password16 + "\n"
	for range 16 {
		r.dial.talk(t, 993, login+"< a OK …")
	}
	r.dial.talk(t, 993, login+"< a NO [LIMIT] …\n< EOF")
}

func (r running16) hidesItsVersion(t *testing.T) {
	for path, want := range map[string]string{"/jmap/session": `"implementation":"Stalwart v1.0.0"`, "/api/account": `"edition":"oss"`} {
		if _, got := r.dial.request(t, 8080, path, "admin:secret", ""); !strings.Contains(got, want) || strings.Contains(got, "0.16") {
			t.Errorf("%s: %s", path, got)
		}
	}
	if response, _ := r.dial.request(t, 8080, "/api/live/metrics", "admin:secret", ""); response.StatusCode != http.StatusNotFound {
		t.Errorf("live metrics: %s", response.Status)
	}
	if _, got := r.dial.request(t, 8080, "POST /jmap/", "admin:secret",
		`{"using":["urn:ietf:params:jmap:core","urn:stalwart:jmap"],"methodCalls":[["x:Metric/query",{},"0"]]}`); !strings.Contains(got, `"forbidden"`) {
		t.Errorf("stored metrics: %s", got)
	}
	r.dial.talk(t, 143, "< * OK …\n> a ID NIL\n< * ID (…\"version\" \"1.0.0\"…")
}

func (r running16) reload() error {
	_, err := r.Create("x:Action", program.Object{"@type": "ReloadSettings"})
	return err
}

func (r running16) changesTasks(t *testing.T) {
	if r.host.Real() { // the fake shows the same in virtual time
		defer r.watchTaskLock(t)()
	}
	for i, step := range []struct {
		tasks program.Object
		waits bool
	}{
		{program.Object{"@type": "DisableSome", "taskTypes": program.Object{"searchIndexing": true}}, true},
		{program.Object{"@type": "EnableAll"}, false},
	} {
		must(t, errors.Join(r.Update("x:ClusterRole", r.role, program.Object{"tasks": step.tasks}), r.reload()))
		r.dial.talk(t, 25, "< 220 …\n> HELO x.y\n< 250 …\n> MAIL FROM:<>\n< 250 …\n> RCPT TO:<ann@example.test>\n< 250 …\n"+
			fmt.Sprintf("> DATA\n< 354 …\n> Subject: %d\n>\n> .\n< 250 …\n> QUIT\n< 221 …", i))
		r.awaitMetrics(t, fmt.Sprint("delivery_completed ", i+1))
		await.Within(t, time.Minute, 100*time.Millisecond, fmt.Sprint("a task waits: ", step.waits), func() error {
			_, got := r.dial.request(t, 8080, "POST /jmap/", "admin:secret",
				`{"using":["urn:ietf:params:jmap:core","urn:stalwart:jmap"],"methodCalls":[["x:Task/get",{"ids":null},"0"]]}`)
			if !strings.Contains(got, `"list"`) || strings.Contains(got, "IndexDocument") != step.waits {
				return errors.New(got)
			}
			return nil
		})
	}
}

// awaitMetrics waits until the metrics have a line for each pattern.
func (r running16) awaitMetrics(t *testing.T, patterns ...string) {
	t.Helper()
	await.Within(t, 30*time.Second, 100*time.Millisecond, "the metrics are complete", func() error {
		_, text := r.dial.request(t, 8080, "/metrics/prometheus", "", "")
		for _, pattern := range patterns {
			if !regexp.MustCompile("(?m)^" + pattern + "$").MatchString(text) {
				return fmt.Errorf("no line %s in:\n%s", pattern, text)
			}
		}
		return nil
	})
}

func (r running16) hasMetrics(t *testing.T) {
	r.dial.talk(t, 993, "> no handshake")
	r.awaitMetrics(t, "imap_active_connections 0", "pop3_active_connections 0", "sieve_active_connections 0", `server_memory \d+`,
		`auth_success \d+`, `store_data_write \d+`, `tls_handshake_error \d+`, "queue_message_queued 2", "message_ingest_ham 2",
		"delivery_attempt_time_count 2", "delivery_total_time_count 2", `imap_request_time_count \d\d`,
		`imap_request_time_bucket\{le="inf"\} 0`) // the buckets are not cumulative
}

// Members test ports in this way.
func (r running16) bansNobodyForEmptyConnections(t *testing.T) {
	for _, port := range slices.Repeat([]int{25, 143, 587, 993, 8080}, 2*scanOffence.most) {
		conn, err := r.dial(port)
		must(t, err)
		conn.Close()
	}
	r.awaitMetrics(t, "smtp_active_connections [01]", "imap_active_connections 0")
	r.dial.talk(t, 143, "< * OK …")
}

func (r running16) missesItsRole(t *testing.T) {
	r.dial.request(t, 8080, "POST /jmap/", "admin:secret",
		`{"using":["urn:ietf:params:jmap:core","urn:stalwart:jmap"],"methodCalls":[["x:ClusterRole/set",{"destroy":["`+r.role+`"]},"0"]]}`)
	if r.reload() == nil {
		t.Error("a process without its role reloads the settings")
	}
}
