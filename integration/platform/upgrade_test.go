package platform

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/fsm"
	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
)

// These tests upgrade a cluster whose mailboxes the last release has left unsafe, while clients work.

const lastRelease = "0.5.0"

// readyForUsers is forUsers without quota-status, which would need a further recipe.
const readyForUsers = forUsers + "\npostconf -X smtpd_recipient_restrictions"

// loadEachHost lets clients use all services of each host, until end returns their failures.
func (p *fixture) loadEachHost() (end func() error) {
	done := make(chan struct{})
	var working sync.WaitGroup
	var failures error
	working.Go(func() {
		for round := 0; ; round++ {
			failures = errors.Join(failures, p.ClientOf(p.Hosts[round%len(p.Hosts)].Net.Address).Work())
			select {
			case <-done:
				p.T.Logf("clients have used each service %d times", round+1)
				return
			case <-time.After(200 * time.Millisecond):
			}
		}
	})
	end = sync.OnceValue(func() error {
		close(done)
		working.Wait()
		return failures
	})
	p.T.Cleanup(func() { _ = end() }) // the test has failed already
	return end
}

// upgradeAsTheManualSays lets the schema rise last. check runs after each step, once all nodes are ready again.
func (p *fixture) upgradeAsTheManualSays(check func(step string)) {
	p.T.Helper()
	after := func(step string) {
		p.Until(platform.Bound, "imap is ready after "+step, func(s *cluster.Status) error {
			return unless(s.Ready()["imap"] == len(p.Hosts), s.Sentences.String())
		})
		check(step)
	}
	p.UpgradeMember("--max-schema", "5")
	after("the upgrade of the member")
	for _, h := range p.Hosts {
		h.Agent.Upgrade()
		cluster.Until(p.T, platform.Bound, "the new agent has registered", func() error {
			shown := p.CLI("node", "get", h.Name, "-o", "json")
			return unless(shown.Code == 0 && !strings.Contains(shown.Stdout, strconv.Quote(lastRelease)), shown.String())
		})
		after("the upgrade of " + h.Name)
	}
	p.UpgradeMember()
	cluster.Until(p.T, platform.Bound, "the schema has risen", func() error {
		return allHave(fmt.Sprint(`"schema": `, fsm.Schema), p.CLI("status", "-o", "json").Stdout)
	})
	after("the rise of the schema")
}

// allGetClients fails the test unless each host gets the clients of imap.
func (p *fixture) allGetClients(step string) {
	p.T.Helper()
	for node, services := range p.Closed() {
		if slices.Contains(services, "imap") {
			p.T.Errorf("after %s, %s gets no clients", step, node)
		}
	}
}

// awaitPage waits until status is not OK, has a code and the words of a fix, and the metric of the alert is 1.
func (p *fixture) awaitPage(code, fix string) {
	p.T.Helper()
	cluster.Until(p.T, platform.Bound, "status has "+code, func() error {
		if p.StatusOK() == nil {
			return errors.New("it is OK")
		}
		return errors.Join(allHave(code, p.CLI("status", "-o", "json").Stdout), allHave(fix, p.CLI("status", "--all").Stdout))
	})
	p.T.Log(p.CLI("status").Stdout)
	if got := p.unsafeMetric(); got != "1" {
		p.T.Errorf("roster_unsafe is %s", got)
	}
}

// awaitSafe waits until status is OK. Nothing may page then.
func (p *fixture) awaitSafe() {
	p.T.Helper()
	cluster.Until(p.T, platform.Bound, "status is OK", p.StatusOK)
	if got := p.unsafeMetric(); got != "0" {
		p.T.Errorf("roster_unsafe is %s", got)
	}
}

func (p *fixture) unsafeMetric() string {
	p.T.Helper()
	archive := filepath.Join(p.T.TempDir(), "debug.tar.gz")
	p.Order(platform.Bound, "debug", archive)
	metrics, err := exec.Command("tar", "-xzOf", archive, "--wildcards", "*/metrics.txt").Output()
	p.Must(err)
	found := regexp.MustCompile(`(?m)^roster_unsafe\S* (.*)`).FindSubmatch(metrics)
	if found == nil {
		return "missing"
	}
	return string(found[1])
}

func (p *fixture) applyAllServices(poolKeys, keys string) {
	p.T.Helper()
	const pool = "name: mail, all: true, services: [smtp-outbound, smtp-inbound, submission, imap]"
	file := p.File("platform.yaml", "name: platform\npools: [{"+pool+poolKeys+"}]\n"+keys)
	p.Order(platform.Bound, "topology", "apply", "--yes", "--allow-stop", "-f", file)
}

func (p *fixture) activateAll() {
	p.T.Helper()
	p.Order(platform.Bound, append([]string{"node", "activate", "--allow-stop"}, p.Names()...)...)
	p.Settled(platform.Bound, "platform")
}

// onlyIMAP undoes the further protocols of forUsers.
const onlyIMAP = "\necho 'protocols = imap lmtp' >>/etc/dovecot/local.conf"

func TestTwoDovecotsOfTheLastReleaseServeAndPageUntilUsersBegin(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := boot(t, platform.Options{Release: lastRelease, Configure: readyForUsers + onlyIMAP})
	if p == nil {
		return
	}
	p.AdoptWith("")
	p.awaitClients("imap", 2)
	end := p.loadEachHost()
	p.upgradeAsTheManualSays(p.allGetClients)
	p.awaitPage(reasons.UsersMixed, "users: by-name")
	p.Must(end()) // the fix ends sessions, as its guide says

	p.addGuard()
	p.applyAllServices(", users: by-name", "")
	p.allGetClients("the topology with users")
	p.activateAll()
	p.awaitSafe()
	for _, h := range p.Hosts {
		p.Must(p.ClientOf(h.Net.Address).Work())
	}
}

func TestEntriesOfTheLastReleaseWithoutStorageServeAndPageUntilTheyHaveIt(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := boot(t, platform.Options{Release: lastRelease})
	if p == nil {
		return
	}
	p.AdoptWith(`sed -i '/^daemons:/,$d' /etc/roster/agent.yaml
		echo "daemons: [{driver: external, services: [{name: imap, endpoints: [{host: $ADDRESS, port: 993, tls: implicit}]}]}]" >>/etc/roster/agent.yaml`)
	p.awaitClients("imap", 2)
	p.Order(platform.Bound, "topology", "apply", "--yes", "-f", p.pool("all: true"))
	p.activateAll()
	end := p.loadEachHost()
	p.upgradeAsTheManualSays(p.allGetClients)
	p.awaitPage(reasons.StorageMissing, "give the daemon `storage`")
	p.editAgents("s/driver: external,/& storage: nfs-1,/")
	p.awaitSafe()
	p.awaitClients("imap", 2)
	p.Must(end())
}

func TestANameOfTheLastReleaseKeepsItsMTAsAndPagesUntilTheyRouteMail(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := boot(t, platform.Options{Release: lastRelease})
	if p == nil {
		return
	}
	p.AdoptWith("sed -i 's/storage: nfs-1/storage: local/' /etc/roster/agent.yaml")
	p.applyAllServices("", "dns: {zone: cluster.example.test}\n")
	p.activateAll()
	namesHaveAllHosts := func(step string) {
		zone := p.CLI("endpoint", "render", "--format", "zone").String()
		for _, h := range p.Hosts {
			for _, service := range []string{"smtp-inbound", "submission"} {
				record := fmt.Sprintf(`(?m)^%s(\.cluster\S*)?\s.*\s%s$`, service, regexp.QuoteMeta(h.Net.Address))
				if !regexp.MustCompile(record).MatchString(zone) {
					t.Fatalf("after %s, the name of %s lacks %s:\n%s", step, service, h.Name, zone)
				}
			}
		}
	}
	end := p.loadEachHost()
	p.upgradeAsTheManualSays(namesHaveAllHosts)
	p.awaitPage(reasons.NameMixesStores, "routes_mail: true")
	namesHaveAllHosts("the fault")
	p.editAgents(`s/^( *)- preset: postfix.*/&\n\1  routes_mail: true/`)
	p.awaitSafe()
	p.awaitBackends("mail-1+mail-2")
	namesHaveAllHosts("the fix")
	p.Must(end())
}

// The peer address of the second host is a secondary one, so its doveadm connects from another address.
func TestUsersOfTheLastReleaseGetClosedPortsAndPageUntilTheirWritesAreSafe(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := boot(t, platform.Options{Release: lastRelease, Configure: readyForUsers + onlyIMAP + "\nsed -i -E '/^(mmap_disable|mail_fsync)/d' /etc/dovecot/local.conf"})
	if p == nil {
		return
	}
	const secondary = "10.77.0.150"
	first, second := p.Hosts[0], p.Hosts[1]
	p.AdoptWith(`[ "$NAME" = ` + second.Name + ` ] || exit 0
		ip address add ` + secondary + `/24 dev eth0
		sed -i -E 's/^( *)- preset: dovecot.*/&\n\1  peer_address: ` + secondary + `:7430/' /etc/roster/agent.yaml`)
	p.applyAllServices("", "")
	p.activateAll()
	p.addGuard(secondary)
	p.applyAllServices(", users: by-name", "")
	p.Settled(platform.Bound, "platform")
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
	doveadmWorks := func(step string) {
		for user := range 8 { // some of them are on the first host
			if _, err := second.Try("doveadm mailbox list -u " + accounts.User(user)); err != nil {
				t.Fatalf("after %s: %v", step, err)
			}
		}
	}
	const strangerConnects = "exec 3<>/dev/tcp/"
	p.Backend.Sh(strangerConnects + first.Net.Address + "/7434")

	end := p.loadEachHost()
	p.upgradeAsTheManualSays(func(step string) {
		if step == "the upgrade of "+first.Name {
			p.awaitPage(usergroup.WarnPortsOpen, "finish the upgrade")
		}
		doveadmWorks(step)
	})
	for _, address := range []string{first.Net.Address, secondary} {
		cluster.Until(t, platform.Bound, "a stranger is refused", func() error {
			_, err := p.Backend.Try(strangerConnects + address + "/7434")
			return unless(err != nil, "it connects")
		})
	}
	doveadmWorks("the first rules")
	p.awaitPage(usergroup.WarnUnsafeWrites, "reload Dovecot")
	p.Must(end()) // a reload ends sessions

	for _, h := range p.Hosts {
		h.Sh("doveadm reload")
	}
	p.awaitSafe()
	doveadmWorks("the fix")
}
