package platform

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	"roster/internal/health/checkpart"
)

// clientsPart returns the value of the part `clients` for each service of a host that has it.
func (p *fixture) clientsPart(h *platform.Host) map[string]string {
	var node any
	p.Must(p.JSON(&node, "node", "get", h.Name))
	values := map[string]string{}
	var visit func(any)
	visit = func(v any) {
		switch v := v.(type) {
		case []any:
			for _, inner := range v {
				visit(inner)
			}
		case map[string]any:
			if service, is := v["service"].(string); is {
				if value, found := signalIn(v, checkpart.Clients); found {
					values[service] = value
				}
			}
			for _, inner := range v {
				visit(inner)
			}
		}
	}
	visit(node)
	return values
}

// hasClientsPart returns an error unless the part has a value for all services of a host.
func (p *fixture) hasClientsPart(h *platform.Host, want string) error {
	values := p.clientsPart(h)
	for _, service := range platform.Services() {
		if value, has := values[service]; !has || value != want {
			return fmt.Errorf("%s has %q", h.Name, values)
		}
	}
	return nil
}

// serveSomeClients lets a few users work on each host, until its agent has seen that.
func (p *fixture) serveSomeClients() {
	for range 3 {
		await.Within(p.T, platform.Bound, time.Second, "all works", p.allWorks)
	}
	for _, h := range p.Hosts {
		await.Within(p.T, platform.Bound, time.Second, "the agent has seen clients", func() error {
			return errors.Join(p.ClientOf(h.Net.Address).Work(), p.hasClientsPart(h, "true"))
		})
	}
	time.Sleep(5 * time.Second) // the last sessions settle within it, and the agent looks their users up
}

// forgery imitates the lines of sessions that have failed, and of one that was done.
const forgery = "x (auth service reported temporary failure): user=<y>, Login: user=<z> 451 4.3.5 data=1"

// beStranger is refused by each service of a host.
func (p *fixture) beStranger(h *platform.Host) error {
	c := p.ClientOf(h.Net.Address)
	login := func(user string) error {
		_, err := c.Login(user, "wrong")
		return err
	}
	tries := []func() error{
		func() error { return login(p.NextUser()) },
		func() error { return login(forgery + p.NextUser()) },
		func() error { return c.HandIn(p.NewMessage(platform.Far, "relay-"+platform.Far)) },
		func() error { return c.HandIn(p.NewMessage(`"`+forgery+`"@far.test`, "no-"+p.NextUser())) },
		func() error { return c.Submit(p.NewMessage("no-"+p.NextUser(), platform.Far)) },
	}
	results := make(chan error)
	for _, try := range tries {
		go func() { results <- try() }()
	}
	var all error
	for range tries {
		if <-results == nil {
			all = errors.New("a stranger was served")
		}
	}
	return all
}

func TestANodeThatGetsOnlyStrangersAndWrongPasswordsStaysOK(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	p := start(t, withPasswdFile)
	if p == nil {
		return
	}
	lonely, busy := p.Hosts[0], p.Hosts[1]
	p.serveSomeClients()
	lonely.Agent.Stop()
	lonely.Agent.Start()
	time.Sleep(10 * time.Second) // each check runs within it, and no client
	await.Within(t, platform.Bound, time.Second, "a new agent knows that clients were served", func() error {
		return errors.Join(p.hasClientsPart(lonely, "true"), p.StatusOK())
	})
	p.serveSomeClients()
	lonely.Sh("doveadm reload; postfix reload")
	await.Within(t, platform.Bound, time.Second, "a reloaded daemon awaits clients", func() error { return p.hasClientsPart(lonely, "") })

	users := startClients(t, p.ClientOf(busy.Net.Address))
	for began := time.Now(); time.Since(began) < 2*quietTime; {
		p.Must(p.beStranger(lonely))
		p.Must(errors.Join(p.StatusOK(), p.noneClosed(), users.failure(), p.hasClientsPart(lonely, "")))
	}
	p.Must(p.hasClientsPart(busy, "true"))
}

// withJournal lets both daemons log as Debian's do by default. Port 587 logs under the name of port 25.
var withJournal = platform.Options{Configure: `mkdir /run/dev; mount -t tmpfs -o mode=755 none /run/dev
cp -a /dev/{null,zero,full,random,urandom,fd,stdin,stdout,stderr} /run/dev
ln -s /run/systemd/journal/dev-log /run/dev/log; mount --bind /run/dev /dev
tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
setsid -f /lib/systemd/systemd-journald; timeout 30 sh -c 'until [ -S /dev/log ]; do sleep 0.1; done'
postconf -X maillog_file; postconf -PX submission/inet/syslog_name
sed -i /^log_path/d /etc/dovecot/local.conf`}

func TestANodeWhoseClientsFailIsClosedAndLaterTriedAgain(t *testing.T) {
	require.Slow(t)
	t.Parallel()
	p := start(t, withJournal)
	if p == nil {
		return
	}
	h := p.Hosts[0]
	p.serveSomeClients()
	for _, name := range []string{"policy-server-after-the-login-is-dead", "mail-plugin-is-not-installed"} {
		unnamedFaults[slices.IndexFunc(unnamedFaults, func(r row) bool { return r.name == name })].fault(h)
	}
	closesOnly := func(want ...string) func() error {
		return func() error {
			closed := p.Closed()
			return unless(slices.Equal(closed[h.Name], want) && closed[p.Hosts[1].Name] == nil, fmt.Sprint("closed: ", closed))
		}
	}
	users := startClients(t, p.Client())
	await.Within(t, platform.Bound, time.Second, "the broken services are closed", closesOnly("imap", "submission"))
	users.stop()
	if status := fmt.Sprint(p.StatusOK()); strings.Contains(status, "@") {
		t.Errorf("status names a user: %s", status)
	}
	await.Within(t, platform.Bound, time.Second, "without a command, they are tried again", closesOnly())

	users = startClients(t, p.Client())
	await.Within(t, platform.Bound, time.Second, "they are closed again", closesOnly("imap", "submission"))
	users.stop()
	await.Within(t, platform.Bound, time.Second, "the balancer's clients work", p.balancedClientsWork)
	retried := time.Now()
	p.Order(platform.Bound, "node", "retry", h.Name)
	await.Within(t, platform.Bound, time.Second, "a retry ends the wait", closesOnly())
	t.Logf("they are open %.0f s after the retry", time.Since(retried).Seconds())
}

func TestStatusNamesAnOwnerWhoseDeliveriesFail(t *testing.T) {
	require.Slow(t)
	t.Parallel()
	p := boot(t, platform.Options{Hosts: 3, Configure: forUsers})
	if p == nil {
		return
	}
	p.turnUsersOn()
	broken := p.Hosts[1]
	dovecotSetting("protocol lmtp {\n mail_location = maildir:/srv/missing/%n\n}")(broken)
	began := time.Now()
	await.Within(t, platform.Bound, time.Second/2, "its agent reports that", func() error {
		p.Must(p.ClientOf(p.Hosts[0].Net.Address).HandIn(p.NewMessage(platform.Far, p.NextUser())))
		value := p.clientsPart(broken)["imap"]
		return unless(value == "unknown" && p.StatusOK() != nil, "the part is "+value)
	})
	t.Logf("after %.0f s: %s", time.Since(began).Seconds(), p.CLI("status"))
	p.Must(p.noneClosed())
}

// The faults below come from public reports. In each, a check or real mail once misled Roster.

func TestADeadPolicyServerIsFoundBeforeAVerificationOfRecipients(t *testing.T) {
	require.Slow(t)
	t.Parallel()
	const verifies = "postconf smtpd_recipient_restrictions=check_policy_service,inet:127.0.0.1:10023,permit_mynetworks,reject_unverified_recipient"
	const policy = `sh -c 'while read -r line; do [ -n "$line" ] || printf "action=DUNNO\n\n"; done'`
	p := start(t, platform.Options{Configure: verifies + "\ncat >/run/policy <<'END'\n#!/bin/sh\nexec " + policy + "\nEND\nchmod +x /run/policy\n" +
		"echo '127.0.0.1:10023 inet n n n - 0 spawn user=nobody argv=/run/policy' >>/etc/postfix/master.cf"})
	if p == nil {
		return
	}
	dead := platform.Commands(`nft 'table ip own { chain in { type filter hook input priority 0; tcp dport 10023 reject with tcp reset; }; }'`,
		"nft delete table ip own")
	row{name: "policy-server-is-dead", fault: dead, want: avoided}.compare(t, p, p.Hosts[0])
}

func TestInboundMailDoesNotHideThatNoMailLeavesThroughTheRelay(t *testing.T) {
	require.Slow(t)
	t.Parallel()
	p := start(t, platform.Options{Configure: `postconf "relayhost=[$BACKEND]:25"`})
	if p == nil {
		return
	}
	p.serveSomeClients()
	for _, h := range p.Hosts {
		platform.Refused(platform.ReceiverPort)(h)
	}
	await.Within(t, platform.Bound, workEvery, "status is not OK", func() error {
		for _, h := range p.Hosts {
			c := p.ClientOf(h.Net.Address)
			p.Must(c.Receive(p.NextUser()))
			for _, domain := range []string{"a", "b", "c", "d", "e"} {
				p.Must(c.Submit(p.NewMessage(p.NextUser(), "bob@"+domain+".far.test")))
			}
		}
		return unless(p.StatusOK() != nil, "it is OK")
	})
}

func TestTheCheckDoesNotFloodAPostmasterWhoHearsOfEachRefusal(t *testing.T) {
	require.Slow(t)
	t.Parallel()
	// With a table in SQL, the check would name no recipient at port 587.
	p := start(t, platform.Options{Hosts: 1, Directory: platform.LDAP, Configure: "postconf notify_classes=resource,software,policy,delay"})
	if p == nil {
		return
	}
	messages := func() int { return strings.Count(p.Hosts[0].Log("postfix"), "from=<double-bounce@") }
	time.Sleep(10 * time.Second) // each check runs within it
	before := messages()
	time.Sleep(quietTime) // no client comes
	if sent := messages() - before; sent > 1 || before == 0 {
		t.Errorf("the postmaster got %d messages at first, and then %d", before, sent)
	}
	p.Must(p.StatusOK())
}

func TestBlocklistsThatTimeOutCloseNoNodeWhileMailArrives(t *testing.T) {
	require.Slow(t)
	t.Parallel()
	p := start(t, platform.Options{Directory: platform.LDAP})
	if p == nil {
		return
	}
	for _, h := range p.Hosts {
		// The rule drops each query with the label "list". An smtpd that serves one client remembers no lookup.
		h.Sh(`nft 'table ip own { chain out { type filter hook output priority 0; udp dport 53 jump lists; }; chain lists { }; }'
for offset in $(seq 160 8 400); do nft add rule ip own lists @th,$offset,40 0x046c697374 drop; done
postconf max_use=1 'smtpd_recipient_restrictions=reject_rbl_client one.list.test, reject_rbl_client two.list.test, reject_rbl_client three.list.test'
postfix reload`)
	}
	const messages = 16
	results := make(chan error, messages)
	began := time.Now()
	for range messages {
		go func() {
			s, err := testmail.Dialer{Limit: 5 * time.Minute, Name: "mx.far.test"}.SMTP(netns.Hub + ":25")
			if err == nil {
				m := p.NewMessage(platform.Far, p.NextUser())
				err = errors.Join(s.Send(m.From, m.To, m.Text), s.Quit())
			}
			results <- err
		}()
		time.Sleep(2 * workEvery) // the pace of the senders
		p.Must(p.noneClosed())
	}
	for range messages {
		p.Must(<-results)
	}
	t.Logf("after %.0f s, status is %v", time.Since(began).Seconds(), p.StatusOK())
	p.Must(p.StatusOK())
	if !strings.Contains(p.Hosts[0].Log("postfix"), "RBL lookup error") {
		t.Error("no lookup has timed out")
	}
}
