package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"roster/agent/link/setfile"
	v1 "roster/proto/roster/v1"
)

func TestAConfigFollowsTheRulesOfMembersUnlessTheAgentRanBefore(t *testing.T) {
	var labels []string
	for i := range 65 {
		labels = append(labels, fmt.Sprintf("l%d: x", i))
	}
	daemon := func(storage, host string) string {
		return fmt.Sprintf("daemons: [{driver: builtin, storage: %q, services: [{name: imap, endpoints: [{host: %s, port: 143}]}]}]", storage, host)
	}
	for name, line := range map[string]string{
		"a region with a slash":     "region: eu/west",
		"a long zone":               "zone: " + strings.Repeat("z", 64),
		"a long label":              "labels: {rack: " + strings.Repeat("ä", 65) + "}",
		"too many labels":           "labels: {" + strings.Join(labels, ", ") + "}",
		"a large capacity":          "capacity: 1000001",
		"a store with a space":      daemon("local ", "127.0.0.1"),
		"mailboxes without a store": "daemons: [{driver: external, services: [{name: imap, endpoints: [{host: 127.0.0.1, port: 143}]}]}]",
		"a long host":               daemon("local", strings.Repeat("h", 254)),
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			src := fmt.Appendf(nil, "node: mail-1\ndir: %s\nmembers: [127.0.0.1:7401]\n%s\n", dir, line)
			if _, err := parseConfig("agent.yaml", src, nil); err == nil {
				t.Error("a new agent accepts it")
			}
			ran := setfile.Content{Set: &v1.AssignmentSet{Generation: 1, Empty: true}, Claimed: &v1.NodeClaims{}, Welcome: &v1.Welcome{}}
			if err := setfile.Write(filepath.Join(dir, setfile.Name), ran); err != nil {
				t.Fatal(err)
			}
			if _, err := parseConfig("agent.yaml", src, nil); err != nil {
				t.Errorf("an agent that ran before refuses it: %v", err)
			}
		})
	}
}

func TestTheLastSetSaysWhetherANodeWasActivated(t *testing.T) {
	c := Config{Dir: t.TempDir(), Claims: &v1.NodeClaims{Mode: v1.AgentMode_AGENT_MODE_OBSERVE}}
	for set, want := range map[*v1.AssignmentSet]v1.AgentMode{nil: v1.AgentMode_AGENT_MODE_OBSERVE, {Empty: true, Observe: true}: v1.AgentMode_AGENT_MODE_OBSERVE, {Empty: true}: v1.AgentMode_AGENT_MODE_ACT} {
		if err := setfile.Write(filepath.Join(c.Dir, setfile.Name), setfile.Content{Set: set}); err != nil || c.Mode() != want {
			t.Errorf("with the set %v, the mode is %v: %v", set, c.Mode(), err)
		}
	}
}

func TestAPasswordFileThatEveryAccountCanReadIsRefusedUnlessTheAgentRanBefore(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "password")
	must := func(errs ...error) {
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	src := fmt.Appendf(nil, "node: mail-1\ndir: %s\nmembers: [127.0.0.1:7401]\ndaemons: [{driver: external, storage: local, "+
		"check: {user: ann, password_file: %s}, services: [{name: imap, endpoints: [{host: 127.0.0.1, port: 143}]}]}]\n", dir, file)
	must(os.WriteFile(file, nil, 0o640), os.Chmod(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o755))
	if c, err := parseConfig("agent.yaml", src, nil); err != nil || len(SecretFaults(c)) > 0 {
		t.Fatalf("a file that only a group can read: %v", err)
	}
	must(os.Chmod(file, 0o644))
	if _, err := parseConfig("agent.yaml", src, nil); err == nil {
		t.Error("a new agent accepts it")
	}
	must(setfile.Write(filepath.Join(dir, setfile.Name), setfile.Content{Set: &v1.AssignmentSet{Generation: 1, Empty: true}}))
	if c, err := parseConfig("agent.yaml", src, nil); err != nil || c.Tolerated() == nil || len(SecretFaults(c)) != 1 {
		t.Errorf("an agent that ran before must start, and report the file: %v", err)
	}
}
