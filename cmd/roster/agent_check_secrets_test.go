package main

import (
	"path/filepath"
	"strings"
	"testing"

	"roster/integration/rig/loopback"
	"roster/internal/diagnosis/redact"
)

func TestAgentCheckPrintsNoPasswordOfTheConfig(t *testing.T) {
	t.Parallel()
	_, port, _ := strings.Cut(loopback.FreeAddress(t), ":")
	config := writeFile(t, filepath.Join(t.TempDir(), "agent.yaml"), `
node: mail-1
dir: agent
members: [127.0.0.1:7401]
mode: observe
daemons:
  - driver: process
    storage: local
    process:
      argv: [/bin/sleep, --password, walnuts, --token=walnutty]
      env: {DB_PASSWORD: walnut, STORE: "postgresql://mail:walnut-in-url@db/mail", LANG: C.UTF-8}
    services: [{name: imap, endpoints: [{host: 127.0.0.1, port: `+port+`}]}]
`)
	for _, format := range []string{"table", "json", "yaml"} {
		out, _ := verb(t, "agent", "check", "--config", config, "-o", format) // the daemon does not run
		if strings.Contains(out, "walnut") || !strings.Contains(out, redact.Removed) || !strings.Contains(out, "C.UTF-8") {
			t.Errorf("%s:\n%s", format, out)
		}
	}
}
