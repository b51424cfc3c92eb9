package users

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/manual"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/systemd"
)

func TestThePageLeadsToTheFirstFailover(t *testing.T) {
	require.Long(t)
	require.Systemd(t)
	t.Parallel() // it waits most of the time
	if s := newFixture(t, smallDemand); s != nil {
		followPage(s, "/")
	}
}

func TestThePageWorksWithDovecot24(t *testing.T) {
	require.Slow(t)
	require.Debian(t)
	root := systemd.Install(t, "trixie", dovecotPackages)
	if s := newFixture(t, smallDemand); s != nil {
		followPage(s, root)
	}
}

const page = "mail-servers/dovecot/shared-files.md"

// guideBlocks returns the blocks of the page. Package guides installs the packages, and package packages follows
// the removal. The page says that the commands for SELinux are not tested.
func guideBlocks(t *testing.T) []manual.GuideBlock {
	t.Helper()
	all := manual.Guide(t, page, "With SELinux", "Remove Roster from the config")
	for i := range all {
		all[i].Text = installs.ReplaceAllString(all[i].Text, "")
	}
	return all
}

var installs = regexp.MustCompile(`(?m)^apt install .*\n`)

// hypervisorSection has another fence than that of the guide's steps.
const hypervisorSection = "A hypervisor"

// fenceAgent hides the real program, which has its own test.
const fenceAgent = "/usr/local/bin/fence_ipmilan"

const adminContext = `current: mail
contexts: [{name: mail, members: ["%s"], ca: /shared/ca.pem, cert: /shared/certificate.pem, key: /shared/certificate.pem}]
`

func followPage(s *fixture, root string) {
	for range 3 {
		s.addContainer(root)
	}
	power := s.powerSwitch(fenceAgent)
	site.Exec(s.t, "cp", s.Admin().CA, s.Admin().Cert, s.shared)
	s.nodes[0].write("/root/.config/roster/config.yaml", fmt.Sprintf(adminContext, s.Members[0].Address))
	r := &reader{fixture: s, rest: guideBlocks(s.t)}
	// The hypervisor's fence has its own test. Package platform follows the part on quota.
	r.rest = slices.DeleteFunc(r.rest, func(b manual.GuideBlock) bool {
		return b.Section == hypervisorSection || b.Section == "If Postfix asks quota-status"
	})
	s.start(s.nodes[0].address)

	s.planned("the joins, and the agents' rights", func() {
		for _, h := range s.nodes {
			r.join(h)
			r.awaitServices(h)
		}
		r.followTo("enable --act")
	})
	s.outage("step 2", func() { r.followTo("enable --users") }) // Dovecot's reload can cut a delivery
	s.phase("step 3", func() {
		s.refusesStrangers(s.nodes[0]) // its node is not activated yet
		// A reader is slower than the agents' reports.
		s.nodes[0].until(`test $(roster node list -o json | grep -c '"proven": *true') = 3 && roster topology import | grep 'users: by-name'`)
		r.followTo("node activate")
		s.awaitOwners(s.nodes...)
		r.followTo("explain user")
	})
	s.planned("clients use all nodes", func() {
		s.everyUserWorks(s.nodes...)
		s.checkProtection(s.nodes[0], power)
	})
	s.outage("step 4", func() {
		users := s.usersOn(s.nodes[2])
		r.followTo("fence off mail-3")
		r.lost = s.nodes[2]
		cut := time.Now()
		s.awaitUsers(s.nodes[1], users)
		s.t.Logf("the users of mail-3 were back after %v", since(cut))
		if calls := power.calls.Load(); calls != 2 {
			s.t.Errorf("the fence ran %d times, not once for the reader and once for Roster", calls)
		}
		s.awaitOwners(s.nodes[:2]...)
		s.everyUserWorks(s.nodes[:2]...)
		s.awaitIdlers(s.nodes[:2]...)
		r.followTo("roster status")
	})
	s.reloading("a new node", func() { r.addNode(s.addContainer(root)) })
	s.reloading("a new machine for mail-3", func() { r.replace(s.addContainerAs(root, "mail-3")) })
	s.phase("turning it off", func() {
		user := s.usersOn(s.nodes[1])[0]
		r.followTo("user_proxy: true")
		s.nodes[0].until(`test $(roster node list -o json | grep -c '"user_proxy": *true') -ge 12`)
		r.followTo("users: off")
		s.nodes[0].until("doveadm user " + user) // it fails for the user of another node
		s.everyUserWorks(s.nodes[0])
	})
	if len(r.rest) > 0 {
		s.t.Errorf("the test does not follow this block:\n%s", r.rest[0].Text)
	}
	s.judge()
}

// reader follows the page from its top.
type reader struct {
	*fixture
	rest []manual.GuideBlock
	// lost is the host that is off.
	lost *host
}

// join does what the page expects before its first step.
func (r *reader) join(h *host) {
	h.sh("ROSTER_TOKEN=" + r.Token("agent") + " roster agent join - --start --act --storage nfs-1 --host " + h.address)
}

func (r *reader) awaitServices(h *host) {
	r.nodes[0].until("test $(roster node get -o json " + h.name + ` | grep -c '"state": *"serving"') -ge 3`)
}

// firstSteps follows steps 1 and 2 on a new host.
func (r *reader) firstSteps(h *host) {
	h.installSwitch(fenceAgent)
	for _, b := range guideBlocks(r.t) {
		if strings.ContainsAny(b.Section[:1], "12") {
			r.follow(h, b)
		}
	}
}

// addNode repeats the first steps on a new host, and then follows the section on new nodes.
func (r *reader) addNode(h *host) {
	r.join(h)
	r.nodes[0].until("roster status -o json >/tmp/status; grep EFFECT_MAIL_AT_RISK /tmp/status && ! grep USERS_MIXED /tmp/status")
	r.firstSteps(h)
	r.awaitServices(h)
	r.followTo("activate " + h.name)
	r.await("the new node has groups", func(st status) bool { return st.groups[h.name] > 0 })
	r.everyUserWorks(h)
	r.nodes[0].until("doveconf -h login_trusted_networks | grep -w " + h.address + " && ! roster status -o json | grep PEER_UNTRUSTED")
}

// replace gives the name of a lost host to a new one.
func (r *reader) replace(h *host) {
	r.followTo("node replace " + h.name)
	r.join(h)
	h.until("! systemctl is-active dovecot")
	r.firstSteps(h)
	r.awaitServices(h)
	r.everyUserWorks(h)
}

// followTo follows the next blocks, up to the one with a text.
func (r *reader) followTo(text string) {
	r.t.Helper()
	for i, b := range r.rest {
		for _, h := range r.nodes {
			if h == r.lost {
				continue
			}
			if b.Where == "each node" || b.Where == h.name {
				r.follow(h, b)
			}
		}
		if strings.Contains(b.Text, text) {
			r.rest = r.rest[i+1:]
			return
		}
	}
	r.t.Fatalf("the page has no further block with %q", text)
}

func (r *reader) follow(h *host, b manual.GuideBlock) {
	r.t.Helper()
	text := strings.NewReplacer("roster agent enable --users", "ROSTER_DOVEADM_PASSWORD=walnut roster agent enable --users --yes",
		"topology apply", "topology apply --yes").Replace(b.Text)
	switch {
	case b.Add:
		h.addTo(b.File, text)
	case b.File != "":
		h.write(b.File, text)
	default:
		out := h.sh(text)
		if h == r.nodes[0] {
			r.t.Logf("%s# %s%s", h.name, b.Text, out)
			if err := manual.CompareOutput(b.Output, out); err != nil {
				r.t.Errorf("%s, %q: %v", b.Page, b.Section, err)
			}
		}
	}
}
