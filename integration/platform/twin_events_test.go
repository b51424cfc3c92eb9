package platform

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/platform"
	"roster/integration/rig/testmail"
	"roster/proto/pause"
)

// event is something that happens to a healthy mail platform. It needs no other event before it.
type event struct {
	name   string
	happen func(*side)
	// outage means that no client can work while it happens.
	outage bool
	// atNight means that on a quiet platform, no client has come for minutes.
	atNight bool
	// shows is an operation that succeeds only if the event has happened. It may be nil.
	shows func(*side) error
}

const (
	leavingUser     = "leaver@" + accounts.Domain
	leavingCustomer = "boss@closing.test"
	forgetful       = "forgetful@" + accounts.Domain
	ben, checker    = "ben@" + accounts.Domain, "check@" + accounts.Domain
)

// Changes that last come early, so that a slow reaction to them is seen too. Rules that refuse the host
// itself come last, since they would keep Roster's checks from the database.
var ordinaryLife = []event{
	{name: "deleted-user", happen: func(s *side) {
		s.Database().Query("DELETE FROM users WHERE email IN ('" + leavingUser + "', 'postmaster@example.test')")
		s.Hosts[0].Sh("rm -r /var/vmail/example.test/{leaver,postmaster}")
	}, shows: refuses(550, platform.Far, leavingUser)},
	{name: "deleted-domain", happen: func(s *side) {
		s.Database().Query("DELETE FROM users WHERE email LIKE '%@closing.test'; DELETE FROM domains WHERE name = 'closing.test'")
		s.Hosts[0].Sh("rm -r /var/vmail/closing.test")
	}, shows: refuses(454, platform.Far, leavingCustomer)},
	{name: "mail-to-dead-domains", happen: (*side).sendToDeadDomains, shows: func(s *side) error {
		queues := s.Hosts[0].Sh("postqueue -j") + s.Hosts[1].Sh("postqueue -j")
		return unless(strings.Contains(queues, platform.Unreachable), "no message waits")
	}},
	{name: "new-user", happen: func(s *side) { s.addUser("new@" + accounts.Domain) }, shows: receives("new@" + accounts.Domain)},
	{name: "new-domain", happen: func(s *side) {
		s.addDomain("aaa.test")
		s.addUser("first@aaa.test")
	}, shows: receives("first@aaa.test")},
	{name: "new-alias", happen: query("INSERT INTO aliases VALUES ('sales@example.test', '" + ben + "')"), shows: func(s *side) error {
		return s.deliver("sales@example.test", ben)
	}},
	{name: "changed-password", happen: query("UPDATE users SET password = '{PLAIN}other' WHERE email = '" + forgetful + "'"), shows: func(s *side) error {
		return s.logIn(forgetful, "other")
	}},
	{name: "locked-user", happen: query("UPDATE users SET active = false WHERE email = '" + checker + "'"), shows: func(s *side) error {
		return unless(s.logIn(checker, accounts.Password) != nil, "the user has logged in")
	}},
	{name: "full-mailbox", happen: func(s *side) {
		s.Hosts[0].Sh("cd /var/vmail/example.test/ann/Maildir; install -d -o 5000 cur new tmp; seq 2000 >new/1; chown 5000 new/1")
	}, shows: refuses(552, platform.Far, ann)},
	{name: "rspamd-rule-and-reload", happen: onHosts(newSpamRule), shows: func(s *side) error {
		m := s.NewMessage(platform.Far, ben)
		m.Text = "X-Offer: pills\r\n" + m.Text
		return hasCode(554, s.client.HandIn(m))
	}},
	{name: "rspamd-restart", outage: true, happen: func(s *side) {
		for _, h := range s.Hosts {
			platform.RspamdStopped(h)()
		}
	}},
	{name: "postfix-reload", happen: onHosts("postfix reload")},
	{name: "doveadm-reload", happen: onHosts("doveadm reload")},
	{name: "logrotate", happen: onHosts(rotateLogs)},
	{name: "new-certificate", happen: onHosts(renewCertificate)},
	{name: "backup-of-the-store", happen: func(s *side) {
		s.Hosts[0].Sh(`tar -czf "$SHARED/backup.tgz" /var/vmail || [ $? = 1 ]`) // 1: a file has changed meanwhile
	}},
	// The reader is slow, so the dump keeps its lock.
	{name: "mariadb-dump", happen: func(s *side) {
		s.Backend.Sh("set -o pipefail; mariadb-dump --lock-all-tables mail | (sleep 12; cat >/run/dump.sql)")
	}},
	{name: "mariadb-write-lock", outage: true, happen: query("LOCK TABLES users WRITE, aliases WRITE, domains WRITE; DO SLEEP(20)")},
	{name: "mariadb-short-restart", outage: true, atNight: true, happen: func(s *side) { s.Database().Restart() }},
	{name: "mariadb-long-restart", outage: true, atNight: true, happen: func(s *side) {
		s.Database().Stop()
		pause.For(s.T.Context(), 25*time.Second) // the length of the fault
		s.Database().Start()
	}},
	{name: "postfix-refuses-null-sender", happen: onHosts(postfixRule("check_sender_access inline:{<>=REJECT}")), shows: refuses(554, "", ben)},
	{name: "postfix-refuses-own-address", happen: onHosts(postfixRule("check_client_access inline:{$ADDRESS=REJECT}")), shows: refusesItself},
	{name: "postfix-blocklist", happen: func(s *side) {
		for _, h := range s.Hosts {
			s.Backend.Sh(`IFS=. read -r a b c d <<<` + h.Net.Address + `; echo "local-data: '$d.$c.$b.$a.list.test. A 127.0.0.2'" >>/run/unbound.conf`)
		}
		s.Backend.Sh(`kill -HUP "$(cat /run/unbound.pid)"`)
		onHosts(postfixRule("reject_rbl_client list.test"))(s)
	}, shows: refusesItself},
}

const (
	newSpamRule = `echo "config.regexp.PILLS = { re = 'X-Offer=/pills/H', score = 200 }" >/etc/rspamd/rspamd.local.lua
		kill -HUP "$(cat /run/rspamd.pid)"`

	// These are the steps of the packages' files for logrotate.
	rotateLogs = `cd /var/log
		mv dovecot.log dovecot.log.1; doveadm log reopen
		mv rspamd.log rspamd.log.1; install -o _rspamd /dev/null rspamd.log; kill -USR1 "$(cat /run/rspamd.pid)"
		postconf maillog_file_compressor=true; postfix logrotate`

	renewCertificate = `cd "$SHARED"
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 120 -subj /CN=mail.example.test -keyout /run/new.key -out /run/new.pem \
			-CA intermediate.pem -CAkey intermediate.key -addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:*.example.test'
		cat intermediate.pem >>/run/new.pem
		mv /run/new.key /etc/ssl/mail.key; mv /run/new.pem /etc/ssl/mail.pem
		postfix reload; doveadm reload`
)

// postfixRule replaces the last such rule against spam.
func postfixRule(rule string) string {
	return `postconf "smtpd_sender_restrictions = ` + rule + `"; postfix reload`
}

func query(statements string) func(*side) {
	return func(s *side) { s.Database().Query(statements) }
}

func onHosts(commands string) func(*side) {
	return func(s *side) {
		for _, h := range s.Hosts {
			h.Sh(commands)
		}
	}
}

// addCustomers adds the users that only these events need. As in hosting panels, only root makes the
// folder of a domain.
func (s *side) addCustomers() {
	s.Hosts[0].Sh("chown root: /var/vmail")
	s.addDomain("closing.test")
	for _, user := range []string{leavingCustomer, leavingUser, forgetful} {
		s.addUser(user)
	}
	for i := range idleSessions {
		s.addUser(idleUser(i))
	}
	s.Database().Query("UPDATE users SET quota = 5000 WHERE email = '" + ann + "'")
}

func (s *side) addDomain(name string) {
	s.Hosts[0].Sh("install -d -o 5000 -g 5000 /var/vmail/" + name)
	s.Database().Query("INSERT INTO domains VALUES ('" + name + "')")
}

func (s *side) addUser(user string) {
	s.Database().Query(fmt.Sprintf("INSERT INTO users VALUES ('%s', '{PLAIN}%s', 1000000000, true)", user, accounts.Password))
}

// fallAsleep stands for minutes without a client, in which Postfix closes its idle connections to the
// database. A reload does that at once. A retry of queued mail would connect again, so the queue is emptied.
// Roster's checks run before and after that, as they would all night.
func (s *side) fallAsleep() {
	pause.For(s.T.Context(), 3*checksTake/2) // a check may follow the last client
	onHosts("postsuper -d ALL; postfix reload")(s)
	pause.For(s.T.Context(), checksTake) // nothing happens on the twin
}

func (s *side) sendToDeadDomains() {
	for range 4 {
		for _, to := range []string{platform.Unreachable, "bob@dead2.test", "bob@dead3.test"} {
			s.do(func() error { return s.client.Submit(s.NewMessage(s.NextUser(), to)) })
		}
	}
}

func (s *side) logIn(user, password string) error {
	session, err := s.client.Login(user, password)
	if err != nil {
		return err
	}
	return session.Logout()
}

// deliver hands in a message for an address, and waits until a user has it.
func (s *side) deliver(address, user string) error {
	m := s.NewMessage(platform.Far, address)
	if err := s.client.HandIn(m); err != nil {
		return err
	}
	return s.AwaitStored(m, user, "")
}

func receives(user string) func(*side) error {
	return func(s *side) error { return errors.Join(s.deliver(user, user), s.client.Read(user)) }
}

func refuses(code int, from, to string) func(*side) error {
	return func(s *side) error { return hasCode(code, s.client.HandIn(s.NewMessage(from, to))) }
}

func refusesItself(s *side) error {
	h := s.Hosts[0]
	return hasCode(554, s.ClientOf(h.Net.Address).From(h).HandIn(s.NewMessage(platform.Far, ben)))
}

func hasCode(code int, err error) error {
	return unless(testmail.Code(err) == code, fmt.Sprintf("the answer is %v, want %d", err, code))
}
