package topology

import (
	"fmt"
	"strings"
	"testing"
)

func TestAListOfNodesFollowsTheRulesOfMembers(t *testing.T) {
	for entry, valid := range map[string]bool{
		"capacity: 1000000":                               true,
		"capacity: 1000001":                               false,
		"region: eu/west":                                 false,
		"zone: " + strings.Repeat("z", 63):                true,
		"zone: " + strings.Repeat("z", 64):                false,
		"labels: {rack: " + strings.Repeat("ä", 65) + "}": false,
	} {
		if _, err := ParseNodes("nodes.yaml", []byte("- {id: node-1, "+entry+"}")); (err == nil) != valid {
			t.Errorf("%s: %v", entry, err)
		}
	}
}

func TestARangeIsNotExpandedIfItIsRefused(t *testing.T) {
	const entries = 100
	repeat := func(format string) string {
		var b strings.Builder
		for i := range entries {
			fmt.Fprintf(&b, format, i)
		}
		return b.String()
	}
	nodes := func(src string) error { _, err := ParseNodes("nodes.yaml", []byte(src)); return err }
	pools := func(src string) error { _, err := Parse("t.yaml", []byte("name: t\npools:\n"+src)); return err }
	for name, parse := range map[string]func() error{
		"invalid ids":           func() error { return nodes(repeat("- {id: \"N%d-[1-10000]\"}\n")) },
		"too many in a pattern": func() error { return nodes(repeat("- {id: \"n%d-[1-10000]-[1-2]\"}\n")) },
		"invalid ids in a pool": func() error {
			return pools("- name: p\n  services: [imap]\n  nodes:\n" + repeat("  - \"N%d-[1-10000]\"\n"))
		},
		"too many in a list": func() error { return nodes(repeat("- {id: \"n%d-[1-10000]\"}\n")) },
	} {
		var err error
		if allocations := testing.AllocsPerRun(1, func() { err = parse() }); err == nil || allocations > entries*maxExpanded/4 {
			t.Errorf("%s: %.0f allocations, error %t", name, allocations, err != nil)
		}
	}
}
