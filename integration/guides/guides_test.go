// Package guides follows the guides of the manual on fresh hosts. It takes every command
// and file from the pages, by the rules of manual.GuideBlock. It must not know how Roster works inside.
package guides

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/manual"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

const docs = "../../docs"

const (
	install     = "start/install.md"
	production  = "start/production.md"
	joining     = "mail-servers/README.md"
	postfix     = "mail-servers/postfix.md"
	dovecot     = "mail-servers/dovecot/local.md"
	sharedFiles = "mail-servers/dovecot/shared-files.md"
	otherDaemon = "mail-servers/other.md"
	stalwart    = "mail-servers/stalwart/new.md"
	daily       = "mail-servers/stalwart/daily-work.md"
	migration   = "mail-servers/stalwart/migration.md"
)

// notFollowed has the sections with blocks that no guide here follows.
var notFollowed = map[string][]string{
	// Package packages follows the first two. The page says that the others are not tested.
	install: {"With Ansible", "Uninstall", "Members in containers", "Red Hat"},
	// Package users follows these with clients, package platform the first, and package packages the last.
	sharedFiles: {"If Postfix asks quota-status", "4. Lose a host", "Add a node", "Replace a lost host", "A hypervisor", "With SELinux",
		"Turn it off", "Remove Roster from the config"},
	// Package stalwart follows these.
	daily:     {"Test messages", "Place the tasks", "Let only some nodes send"},
	migration: {"The steps"},
}

// blocks returns the blocks of a page that the guides must follow.
func blocks(t *testing.T, page string) []manual.GuideBlock {
	t.Helper()
	return manual.Guide(t, page, notFollowed[page]...)
}

// step is a part of a page, and what must be true after it.
type step struct {
	page string
	// section is the beginning of a heading. Empty: the part before the first heading.
	section string
	// language selects some blocks of the section. Empty: all.
	language string
	// with selects the blocks that contain this text. Empty: all.
	with string
	// without is text that the reader is told to leave out of the blocks.
	without string
	// on replaces the hosts that the page names.
	on string
	// otherOutput is true if the page shows the output for other daemons or hosts than the guide has.
	otherOutput bool
	then        func(*site)
}

func (s step) has(b manual.GuideBlock) bool {
	return b.Page == s.page && strings.HasPrefix(b.Section, s.section) && (b.Section == "") == (s.section == "") &&
		(s.language == "" || s.language == b.Language) && strings.Contains(b.Text, s.with)
}

// guide is one way through the pages.
type guide struct {
	hosts []string
	// before gives the hosts what the reader has before the first page. It may be nil.
	before func(*site)
	steps  []step
	// stalwart is the version of Stalwart that the guide installs, if any.
	stalwart string
	// debian13 is the host that runs Debian 13, with Postfix and Dovecot, if any.
	debian13 string
}

// These are the steps of the page on installing, which all guides share.
var (
	installPackage = step{page: install, section: "1."}
	// The guides of the mail servers have their own join.
	firstMember = step{page: install, section: "2.", without: " --agent", otherOutput: true}
	moreMembers = step{page: install, section: "3.", without: " --agent", otherOutput: true, then: func(s *site) {
		s.until("mail-2", "roster member list", `\b(leader|follower)\b`, 3)
	}}
)

var guides = map[string]guide{
	"FirstCluster": {hosts: []string{"mail-1", "mail-2", "mail-3", "mail-4"}, steps: []step{
		installPackage, firstMember, moreMembers,
		{page: postfix, section: "Install"},
		{page: joining, section: "1."},
		{page: joining, section: "2.", otherOutput: true, then: func(s *site) {
			for _, node := range s.nodes {
				s.serve(node, 2)
			}
		}},
		{page: joining, section: "3."},
		{page: joining, section: "4.", then: (*site).activateOwnNodes},
		{page: joining, section: "5.", otherOutput: true},
		{page: production, section: "1.", then: func(s *site) { s.open("25", "mail-1", "mail-2", "mail-3") }},
		{page: production, section: "3.", then: func(s *site) {
			s.open("25", "mail-2", "mail-3", "mail-4")
			s.until("mail-2", "roster status --all", `mail-4 .* stand-in: smtp-inbound`, 1)
			s.sh("mail-2", "roster status\n", "")
		}},
	}},
	"Dovecot":  inSection(dovecot, "", "dovecot", 2, "143", "993", "110", "995"),
	"Cyrus":    inSection(otherDaemon, "Cyrus", "cyrus-imapd", 3, "143", "110", "8443").finally((*site).cyrusNeedsTLS),
	"Apache":   inSection(otherDaemon, "Apache", "apache2", 1, "443").finally(davNeedsALogin("443", "/dav/")),
	"Radicale": inSection(otherDaemon, "Radicale", "radicale", 1, "5232").finally(davNeedsALogin("5232", "/ann/")),
	"Other":    inSection(otherDaemon, "A daemon without", "exim4", 1, "25"),
	"Postfix": preset([]step{{page: postfix, section: "Install"}, {page: postfix, section: "Submission"}},
		step{page: postfix, section: "The entry"}, "postfix@-", 4, "25", "587").finally((*site).submissionNeedsALogin),
	"Install":     installing,
	"Adopting":    adopting,
	"Running":     dovecotAndPostfix,
	"Pasted":      pasted,
	"Maintenance": maintaining,
	"Deferred":    deferring,
	"SharedFiles": onSharedFiles(),
	"Doctor":      doctoring(),
	"Regions":     threeRegions(),
	"Takeover":    takeover(),
	"Containers":  inContainers(),
	"Stalwart":    stalwartGuide(),
}

func (g guide) and(more ...step) guide {
	g.steps = slices.Concat(g.steps, more)
	return g
}

// finally adds a check after the last step.
func (g guide) finally(check func(*site)) guide {
	last := &g.steps[len(g.steps)-1]
	before := last.then
	last.then = func(s *site) {
		if before != nil {
			before(s)
		}
		check(s)
	}
	return g
}

// preset prepares a mail server on one host, and joins that host. entry selects the block with the
// daemon's entry in the agent's config. Then the agent must act: it starts the daemon's unit again
// when that is stopped.
func preset(prepare []step, entry step, unit string, services int, ports ...string) guide {
	answers := func(s *site) {
		for _, port := range ports {
			s.open(port, "mail-1")
		}
	}
	prepare[len(prepare)-1].then = answers
	return guide{hosts: []string{"mail-1"}}.and(installPackage, firstMember).and(prepare...).and([]step{
		{page: joining, section: "1."},
		entry,
		{page: joining, section: "2.", otherOutput: true, then: func(s *site) { s.serve("mail-1", services) }},
		{page: joining, section: "3."},
		{page: joining, section: "4.", then: (*site).activateOwnNodes},
		{page: joining, section: "5.", otherOutput: true, then: func(s *site) {
			s.sh("mail-1", "systemctl stop "+unit, "")
			s.until("mail-1", "systemctl is-active "+unit, "^active", 1)
			answers(s)
			s.healthy()
		}},
	}...)
}

// inSection is a preset whose commands and entry are in one section of a page.
func inSection(page, section, unit string, services int, ports ...string) guide {
	prepare := []step{{page: page, section: section, language: "sh"}}
	return preset(prepare, step{page: page, section: section, language: "yaml"}, unit, services, ports...)
}

// activateOwnNodes lets the next step activate the guide's nodes instead of the page's three.
func (s *site) activateOwnNodes() {
	s.changes = append(s.changes, "activate mail-1 mail-2 mail-3", "activate "+strings.Join(s.nodes, " "))
}

func TestTheGuidesWorkOnFreshHosts(t *testing.T) {
	require.Slow(t)
	require.Debian(t)
	dir := prepare(t)
	for _, name := range slices.Sorted(maps.Keys(guides)) {
		g := guides[name]
		t.Run(name, func(t *testing.T) {
			changes := stalwartChanges(t, g.stalwart)
			if g.debian13 != "" {
				prepareDebian13(t, dir)
			}
			t.Parallel()
			network, inside := netns.Enter(t)
			if !inside {
				return
			}
			s := boot(t, network, dir, g)
			s.changes = changes
			if g.before != nil {
				g.before(s)
			}
			for _, step := range g.steps {
				for _, b := range blocks(t, step.page) {
					if step.has(b) {
						b.Where = cmp.Or(step.on, b.Where)
						b.Text = strings.Replace(b.Text, step.without, "", 1)
						if step.otherOutput {
							b.Output = ""
						}
						s.follow(b)
					}
				}
				if step.then != nil {
					step.then(s)
				}
			}
		})
	}
}

// stalwartChanges returns what a guide substitutes for a version of Stalwart.
func stalwartChanges(t *testing.T, version string) (changes []string) {
	t.Helper()
	if version == "" {
		return nil
	}
	changes = []string{"maintenance run", "maintenance run --yes --bake 1s"}
	if os.Getenv("ROSTER_TEST_STALWART") == "" {
		return changes
	}
	found, err := program.Find("")
	if err != nil {
		t.Fatal(err)
	}
	found.As(t, version) // it skips for another series
	return changes
}

func pages(t *testing.T) []string {
	t.Helper()
	all := []string{install, production, dovecot, sharedFiles} // package users follows the other page on Dovecot, with clients
	for _, folder := range []string{"mail-servers", "mail-servers/stalwart"} {
		files, err := filepath.Glob(filepath.Join(docs, folder, "*.md"))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			all = append(all, folder+"/"+filepath.Base(file))
		}
	}
	return all
}

// The guides here test the start of the members on one page, so no other guide may have its own.
func TestOnlyThePageOnInstallingStartsMembers(t *testing.T) {
	starts := regexp.MustCompile(`(?m)^roster (init|join) `)
	for _, page := range manual.Pages(t, docs+"/..") {
		for _, b := range page.Blocks {
			if strings.HasPrefix(page.Path, "docs/mail-servers/") && starts.MatchString(b.Text) {
				t.Errorf("%s:%d starts a member; fix: link to %s", page.Path, b.Number, install)
			}
		}
	}
}

// A new page or section needs a step here, and a renamed one must not drop out unnoticed.
func TestEveryBlockOfTheGuidesIsFollowed(t *testing.T) {
	var steps []step
	for _, g := range guides {
		steps = append(steps, g.steps...)
	}
	for _, step := range steps {
		if !slices.ContainsFunc(blocks(t, step.page), step.has) {
			t.Errorf("%s has no block in a section %q", step.page, step.section)
		}
	}
	for _, page := range pages(t) {
		for _, b := range blocks(t, page) {
			if !slices.ContainsFunc(steps, func(s step) bool { return s.has(b) }) {
				t.Errorf("no guide follows this block of %s, %q:\n%s", page, b.Section, b.Text)
			}
		}
	}
}
