package config

import (
	"os"
	"path/filepath"
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestTheFirstConfigObservesAndIsWrittenOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "etc", "agent.yaml")
	if written, err := WriteFirst(path); err != nil || !written {
		t.Fatalf("written: %v, %v", written, err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	// An agent that joined has the members' addresses in its data folder.
	config, err := parseConfig(path, append(text, "members: [\"127.0.0.1:7401\"]\n"...), nil)
	if err != nil || config.Node != host || config.Dir != DefaultDir || config.Claims.GetMode() != v1.AgentMode_AGENT_MODE_OBSERVE {
		t.Errorf("%+v, %v:\n%s", config, err, text)
	}
	if err := os.WriteFile(path, []byte("node: other\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if written, err := WriteFirst(path); err != nil || written {
		t.Errorf("a second time: %v, %v", written, err)
	}
	if text, err := os.ReadFile(path); err != nil || string(text) != "node: other\n" {
		t.Errorf("the operator's config is now %q, %v", text, err)
	}
}
