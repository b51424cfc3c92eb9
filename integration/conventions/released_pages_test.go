package conventions

import (
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/manual"
)

// releasedPages are the pages below docs that messages, alerts, units and examples of a release name.
// Released agents print those messages also beside newer members.
var releasedPages = []string{
	"concepts/agents.md", "concepts/placement.md",
	"mail-servers/README.md", "mail-servers/stalwart.md", "mail-servers/stalwart-0.15.md", "mail-servers/stalwart-running.md",
	"operate/scripts.md", "operate/security.md", "operate/traffic.md", "operate/upgrades.md", "operate/verify.md",
	"reference/agent-config.md", "reference/api.md", "reference/cli.md#contexts", "reference/cli.md#exit-codes",
	"reference/reasons.md", "reference/templates.md", "reference/topology.md",
	"start/ansible.md", "start/container.md",
	"troubleshoot/emergency.md",
}

// forwards reports whether a page only links to the new place of its text.
func forwards(p manual.Page) bool { return p.Prose[0].Text == "# Moved" }

func TestEachPageThatAReleaseNamesExists(t *testing.T) {
	for _, name := range releasedPages {
		file, anchor, _ := strings.Cut(name, "#")
		if !exists(t, "docs/"+file, anchor) {
			t.Errorf("a release names %s; fix: leave a page there with the title Moved, and a link", name)
		}
	}
}

func TestOnlyReleasedPagesForward(t *testing.T) {
	for _, p := range manual.Pages(t, root) {
		if forwards(p) && !slices.Contains(releasedPages, strings.TrimPrefix(p.Path, "docs/")) {
			t.Errorf("no release names %s; fix: delete it, and change the links to it", p.Path)
		}
	}
}
