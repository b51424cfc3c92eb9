package users

import (
	"fmt"
	"strings"
	"testing"

	"roster/integration/rig/accounts"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/systemd"
	"roster/internal/users/usergroup"
)

func TestTheRecipesForDailyWork(t *testing.T) {
	require.Slow(t)
	require.Debian(t)
	for _, release := range []string{"bookworm", "trixie"} {
		t.Run(release, func(t *testing.T) {
			root := systemd.Install(t, release, "unattended-upgrades,sqlite3,"+dovecotPackages)
			s := newFixture(t, demand{users: 8})
			if s == nil {
				return
			}
			site.Exec(s.t, "sqlite3", s.shared+"/users.db", "DELETE FROM users WHERE email NOT GLOB 'user[0-7]@*'")
			s.addNodes(root, 2)
			s.turnOn()
			s.awaitOK()
			s.exposures(s.nodes[0])
			s.nightlyJobs(s.nodes[0])
			s.backups(s.nodes[0], s.nodes[1])
			s.certificateHook(s.nodes[0])
			s.otherAccounts(s.nodes[0])
			s.upgrades(s.nodes[1])
			s.none("users on two hosts at once", s.watcher.sightings().twice)
			s.none("damage in Dovecot's logs", s.damage())
		})
	}
}

// followDaily follows a section of the page on daily work.
func (s *fixture) followDaily(section string) {
	s.t.Helper()
	local := strings.NewReplacer("chgrp vmail", "chgrp nogroup", "vmail", "nobody", "ann@example.org", accounts.User(0),
		"mysql -BN mail -e", "sqlite3 /shared/users.db")
	for _, b := range manual.Guide(s.t, "mail-servers/dovecot/users.md") {
		if b.Text = local.Replace(b.Text); b.Section == section {
			(&reader{fixture: s, rest: []manual.GuideBlock{b}}).followTo("")
		}
	}
}

// forUsers returns a script that runs commands with $u for each user.
func (s *fixture) forUsers(commands string) string {
	return fmt.Sprintf("for u in user{0..%d}@%s; do %s; done", s.users-1, accounts.Domain, commands)
}

// exposures checks the warning for a network of trusted hosts, and the fault for a password that all can read.
func (s *fixture) exposures(h *host) {
	h.sh("roster agent check -o json | grep TRUSTS_OTHER_HOSTS")
	h.sh("chmod 644 " + passwordConf)
	s.t.Log(h.fails("roster agent check"))
	s.awaitInStatus(usergroup.WarnPasswordReadable)
	h.sh("chmod 600 " + passwordConf)
	s.awaitOK()
}

func (s *fixture) nightlyJobs(h *host) {
	s.followDaily("Nightly jobs")
	h.sh(s.forUsers(`doveadm mailbox create -u $u Trash; for box in Trash INBOX; do echo "Subject: $u" | doveadm save -u $u -m $box; done`))
	has := func(count string) {
		h.sh(s.forUsers(`test "$(doveadm search -u $u all | wc -l)" = ` + count))
	}
	h.sh("run-parts --exit-on-error --regex mail-trash /etc/cron.daily")
	has("2")
	h.sh("sleep 2; sed s/30d/1s/ /etc/cron.daily/mail-trash | sh") // as after 30 days
	has("1")
	h.sh(`/usr/local/sbin/each-user sh -c 'test -e moved || { touch moved; exit 75; }'`)
	h.fails("/usr/local/sbin/each-user test {} != " + accounts.User(3))
}

func (s *fixture) backups(h, other *host) {
	for _, n := range s.nodes {
		n.sh("mkdir -p /shared/backup /mnt/backup; mount --bind /shared/backup /mnt/backup")
	}
	s.followDaily("Backups")
	h.sh(s.forUsers(`grep -r "Subject: $u" /mnt/backup/mail/$u/{cur,new}`))
	h.sh("doveadm fetch -u " + accounts.User(0) + " hdr.subject mailbox 'Restored*' | grep " + accounts.User(0))
	h.sh("/etc/cron.daily/mail-backup")
	other.sh("umount --lazy /mnt/backup")
	h.fails(s.forUsers("doveadm backup -u $u maildir:/mnt/backup/mail/$u"))
}

func (s *fixture) certificateHook(h *host) {
	const hook = "/etc/letsencrypt/renewal-hooks/deploy/dovecot"
	const servesFile = `test "$(openssl s_client -connect 127.0.0.1:993 </dev/null | openssl x509)" = "$(cat /etc/dovecot/private/dovecot.pem)"`
	s.followDaily("Certificate hooks")
	h.sh("make-ssl-cert generate-default-snakeoil --force-overwrite; sed -i 's/^result_success/#&/' " + databasesConf)
	h.fails(hook)
	h.fails(servesFile)
	s.everyUserWorks(h)
	h.sh("sed -i 's/^#result_success/result_success/' " + databasesConf + "; " + hook)
	h.until(servesFile)
	s.everyUserWorks(h)
}

func (s *fixture) otherAccounts(h *host) {
	const asOwner = "cd /; runuser -u nobody -- "
	h.sh(asOwner + "doveconf -nP >/root/seen; ! grep walnut /root/seen")
	h.sh(asOwner + "doveadm pw -p secret")
	lists := s.forUsers(asOwner + "doveadm mailbox list -u $u")
	s.t.Log(h.fails(lists))
	s.followDaily("Other accounts")
	h.until(lists)
}

// twoPackages installs version 1 of two packages, and offers version 2. Like dovecot-imapd, the new
// dovecot-extra stops Dovecot. Its installation ends once the file go-on exists.
const twoPackages = `mkdir -p /srv/packages; cd /srv/packages
for name in dovecot-extra editor-extra; do
  mkdir -p $name/DEBIAN
  for version in 1 2; do
    printf '%s\n' "Package: $name" "Source: ${name%-*}" "Version: $version" 'Architecture: all' 'Maintainer: test' 'Description: test' >$name/DEBIAN/control
    if [ $name$version = dovecot-extra2 ]; then
      printf '%s\n' '#!/bin/sh' 'systemctl stop dovecot.socket dovecot' 'until test -e /root/go-on; do sleep 1; done' >$name/DEBIAN/postinst
      chmod 755 $name/DEBIAN/postinst
    fi
    dpkg-deb -b $name $name$version.deb
  done
  dpkg -i ${name}1.deb
  file=${name}2.deb
  printf '%s\n' "$(cat $name/DEBIAN/control)" "Filename: ./$file" "Size: $(stat -c %s $file)" "SHA256: $(sha256sum $file | cut -c-64)" '' >>Packages
done
rm -f /etc/apt/sources.list.d/*
echo 'deb [trusted=yes] copy:/srv/packages ./' >/etc/apt/sources.list
echo 'Unattended-Upgrade { Origins-Pattern { "site=*"; }; OnlyOnACPower "false"; };' >/etc/apt/apt.conf.d/99test
apt-get update`

func (s *fixture) upgrades(h *host) {
	s.followDaily("Unattended upgrades")
	h.sh(twoPackages)
	h.sh(`unattended-upgrade -v; test "$(dpkg-query -Wf '${Version}' dovecot-extra editor-extra)" = 12`)
	h.sh("systemd-run apt-get -y install dovecot-extra")
	s.awaitInStatus("dovecot-extra")
	s.awaitOwners(s.nodes[0])
	s.t.Log(s.CLI("status").Stdout)
	h.fails("systemctl is-active dovecot")
	h.sh("touch go-on")
	h.until("systemctl is-active dovecot")
}
