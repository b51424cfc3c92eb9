package main

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"roster/cmd/internal/exit"
)

func TestTheOutputOfNodeListGivesTheAnswersOfItsCluster(t *testing.T) {
	t.Parallel()
	c := startDevCluster(t)
	// A written list cannot say that a node is drained. Here that also moves a slot.
	c.ok("node", "drain", "node-1", "--wait")
	c.ok("node", "update", "node-2", "--label", "disk=ssd", "--region", "north")
	current := c.file(twoPools)
	next := c.file("name: mail\npools: [{name: a, services: [imap], count: 3}, {name: b, services: [webdav], count: 1, where: {disk: ssd}}]\n")

	for _, format := range []string{"json", "yaml"} {
		var nodes, diff string
		// On a busy machine a node may be late. Then the cluster's plan waits for it.
		waitFor(t, func() bool {
			nodes = c.file(c.ok("node", "list", "-o", format))
			offline := asJSON(t, "topology", "plan", "-f", next, "--nodes", nodes, "--from", current)
			diff = cmp.Diff(asJSON(t, c.with("topology", "plan", "-f", next)...), offline)
			return diff == ""
		}, func() { t.Logf("%s: -live +offline\n%s", format, diff) })

		preset, err := verb(t, "topology", "preset", "paired", "--nodes", nodes, "--from", current)
		if live := c.ok("topology", "preset", "paired"); err != nil || preset != live {
			t.Errorf("%s: the preset is\n%s%v\nand that of the cluster\n%s", format, preset, err, live)
		}
		for _, command := range [][]string{
			{"topology", "plan"}, {"topology", "export"}, {"survive"}, {"simulate", "--fail", "node-2"}, {"explain", "imap"},
		} {
			if _, err := verb(t, append(command, "-f", current, "--nodes", nodes)...); err != nil {
				t.Errorf("%s: %v: %v", format, command, err)
			}
		}
		started, err := devFlags{nodes: nodes}.loadNodes(nil)
		if err != nil || len(started) != 4 || started[1].GetClaims().GetRegion() != "north" || len(started[1].GetAssignments()) > 0 {
			t.Errorf("%s: roster dev would start %v, %v", format, started, err)
		}
	}

	table := c.file(c.ok("node", "list"))
	if _, got := outcomeOf(t, "topology", "preset", "paired", "--nodes", table); got.Reason != exit.BadFile || got.Args["line"] != "" {
		t.Errorf("the table is not refused as a whole: %+v", got)
	}
}
