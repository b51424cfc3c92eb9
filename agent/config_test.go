package agent

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// load reads the text of a config as an agent does.
func load(t *testing.T, text string) (Config, error) {
	path := filepath.Join(t.TempDir(), "agent.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return LoadConfig(path)
}

// A config without a mode may be older than the setting. Such an agent acts.
func TestAConfigWithoutAModeActs(t *testing.T) {
	cfg, err := load(t, `{node: n, dir: data, members: ["127.0.0.1:1"]}`)
	if err != nil {
		t.Fatal(err)
	}
	a, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if got := a.claims.GetMode(); got != v1.AgentMode_AGENT_MODE_ACT {
		t.Fatalf("it claims %s", got)
	}
	if a.cfg.FreezeFile != filepath.Join(cfg.Dir, "freeze") {
		t.Fatalf("freeze file %s", a.cfg.FreezeFile)
	}
}

func TestADovecotThatEndsSessionsIsNotReloaded(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	cfg, err := load(t, `{node: n, dir: data, members: ["127.0.0.1:1"], daemons: [{preset: dovecot, storage: local,
  process: {apply: [doveadm, reload]}, services: [{name: imap, endpoints: [{host: 127.0.0.1, port: 143}]}]}]}`)
	if err != nil {
		t.Fatal(err)
	}
	// Debian's config leaves it at `yes`.
	if _, err := New(cfg); err == nil || !strings.Contains(err.Error(), "shutdown_clients = no") {
		t.Fatal(err)
	}
}

func TestOnlyAnInspectionThatPassesEndsTheWaitAfterARefusedLogin(t *testing.T) {
	for command, waits := range map[string]bool{"true": false, "false": true} {
		dir := t.TempDir()
		src := fmt.Sprintf(`{node: n, dir: %s, members: ["127.0.0.1:7401"], daemons: [{name: mail, driver: exec, storage: local, change_mode: restart,
  exec: {start: ["true"], stop: ["true"], status: ["true"]}, check: {command: [%q]}, services: [{name: imap}]}]}`, dir, command)
		cfg, err := load(t, src)
		if err != nil {
			t.Fatal(err)
		}
		refusal := filepath.Join(dir, "daemons", "mail", "check-refused")
		if err := os.MkdirAll(refusal, 0o755); err != nil {
			t.Fatal(err)
		}
		found, err := Inspect(t.Context(), cfg)
		if _, missing := os.Stat(refusal); err != nil || (missing == nil) != waits {
			t.Errorf("check %s: error %v, the refusal: %v, found %v", command, err, missing, found)
		}
	}
}

func TestEveryKeyOfAFileReachesTheAgent(t *testing.T) {
	cfg, err := load(t, `{node: n, dir: data, freeze_file: f, members: ["127.0.0.1:1"], never_stop: [imap], fence: ["true", "{node}"],
  tls: {ca: a, cert: c, key: k}, probe_interval: 1s, heartbeat: 1s, balancer: {listen: ":7410", allow: [127.0.0.1]},
  fence_timeout: 5m, daemons: [{driver: builtin, services: [{name: imap}]}]}`)
	if err != nil {
		t.Fatal(err)
	}
	onlyForPrograms := []string{"File", "Version", "Logger", "OnLinkState", "Drivers", "Probe", "Figures", "Dial", "Host"}
	for field, value := range reflect.ValueOf(cfg).Fields() {
		if value.IsZero() && !slices.Contains(onlyForPrograms, field.Name) {
			t.Errorf("%s is lost; fix: set it in config.Load", field.Name)
		}
	}
}
