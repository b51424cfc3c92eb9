package idle

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/site"
	"roster/integration/rig/systemd"
)

// hosts are five booted hosts with Dovecot and Postfix, which share their mailboxes. The first three
// run members. The operator works on this machine.
type hosts struct {
	t       *testing.T
	shared  string
	ids     []string
	booted  map[string]*systemd.Host
	address map[string]string
}

const dovecotConfig = `protocols = imap
ssl = no
disable_plaintext_auth = no
mail_location = maildir:/shared/mail/%n
first_valid_uid = 0
auth_cache_size = 10M
passdb {
  driver = sql
  args = /shared/dovecot-sql.conf.ext
}
userdb {
  driver = sql
  args = /shared/dovecot-sql.conf.ext
}
`

const postfixConfig = `compatibility_level = 3.6
myhostname = mail.example.test
mydestination =
inet_protocols = ipv4
alias_maps =
smtpd_peername_lookup = no
virtual_mailbox_domains = example.test
virtual_mailbox_base = /shared/mail
virtual_mailbox_maps = proxy:sqlite:/shared/postfix-users.cf
virtual_uid_maps = static:65534
virtual_gid_maps = static:65534
`

const agentConfig = `node: %[1]s
dir: /var/lib/roster/agent
zone: %[1]s
balancer: {listen: "%[2]s:7403", allow: [` + netns.Hub + `]}
daemons:
  - preset: dovecot
    storage: nfs-1
    user_proxy: true
    services: [{name: imap, endpoints: [{host: %[2]s, port: 143}]}]
  - preset: postfix
    services: [{name: smtp-inbound, endpoints: [{host: %[2]s, port: 25}]}]
`

var printedToken = regexp.MustCompile(`(?m)^roster-(agent|member)-\S+`)

func bootHosts(t *testing.T, network *netns.Network) *hosts {
	s := &hosts{t: t, shared: loopback.Dir(t), booted: map[string]*systemd.Host{}, address: map[string]string{}}
	site.Exec(s.t, "sh", "-ec", "cd "+s.shared+"; chmod 755 .; install -d -o nobody mail")
	if err := accounts.WriteSQLite(s.shared, "/shared"); err != nil {
		t.Fatal(err)
	}
	files := map[string]string{"/etc/dovecot/dovecot.conf": dovecotConfig, "/etc/postfix/main.cf": postfixConfig, "/etc/sysusers.d/roster.conf": "u roster -\nu roster-agent -\n"}
	sources := map[string]string{"/usr/bin/roster": cluster.Binary(t)}
	for _, unit := range []string{"roster-agent.service", "roster-gate.service", "roster-server.service"} {
		sources["/lib/systemd/system/"+unit] = "../../scripts/packages/units/" + unit
	}
	for path, source := range sources {
		text, err := os.ReadFile(source)
		if err != nil {
			t.Fatal(err)
		}
		files[strings.Replace(path, "/lib/", "/usr/lib/", 1)] = string(text)
	}
	var members string
	for i := range 5 {
		id, on := fmt.Sprintf("mail-%d", i+1), network.Host()
		h := systemd.BootSharing(t, "/", s.shared, on, files, "dovecot.service", "postfix.service")
		s.ids, s.booted[id], s.address[id] = append(s.ids, id), h, on.Address
		s.sh(id, "hostname "+id+"; systemd-sysusers; mkdir -p /var/lib/roster /etc/roster")
		place := fmt.Sprintf(" --name m%d --address %[2]s:7401 --raft-address %[2]s:7400", i+1, on.Address)
		switch {
		case i == 0:
			s.sh(id, "roster init --cluster mail --profile relaxed"+place)
		case i < 3:
			s.sh(id, "roster join "+members+place)
		}
		if i < 3 {
			s.sh(id, "systemctl add-wants test.target roster-server; systemctl start roster-server")
		}
		if i == 0 {
			cluster.Until(t, bound, "the first member leads", func() error { return h.Command("env", "HOME=/root", "roster", "member", "list").Run() })
			members = printedToken.FindString(s.sh(id, "roster token create member --uses 2"))
		}
	}
	agents := printedToken.FindString(s.sh("mail-1", "roster token create agent --uses 5"))
	for _, id := range s.ids {
		s.sh(id, fmt.Sprintf("cat >/etc/roster/agent.yaml <<END\n"+agentConfig+"END\n", id, s.address[id])+
			"roster agent join "+agents+"; systemctl add-wants test.target roster-agent roster-gate; systemctl start roster-agent")
	}
	s.sh("mail-1", "cd /shared; roster user create anna --role admin; mv anna roster")
	t.Setenv("XDG_CONFIG_HOME", s.shared)
	return s
}

// sh runs commands as root on a host. They must succeed.
func (s *hosts) sh(id, commands string) string {
	s.t.Helper()
	return s.booted[id].Run("env", "-i", "HOME=/root", "PATH=/usr/sbin:/usr/bin", "sh", "-ec", commands)
}

func (s *hosts) roster(args ...string) *exec.Cmd { return exec.Command(cluster.Binary(s.t), args...) }

// background runs roster until the test ends.
func (s *hosts) background(_ string, args ...string) *exec.Cmd {
	cmd := s.roster(args...)
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	return cmd
}

// status has what the test reads of the status.
type status struct {
	State       string
	Settled     bool
	PlannedWork bool `json:"planned_work"`
	Sentences   cluster.Reasons
	Members     []struct {
		State string
		Voter bool
	}
	Nodes []struct{ State string }
}

func (s *hosts) status() (now status, err error) {
	out, err := s.roster("status", "-o", "json").Output()
	if len(out) > 0 {
		err = json.Unmarshal(out, &now)
	}
	return now, err
}

func (s *hosts) until(what string, holds func(status) bool) {
	s.t.Helper()
	cluster.Until(s.t, bound, what, func() error {
		now, err := s.status()
		if err == nil && !holds(now) {
			return fmt.Errorf("%+v", now)
		}
		return err
	})
}

// ssh returns a program that runs a command on a host, and then exits with 255, like ssh when the
// host goes down. It must not wait inside the host: a shutdown would suspend it, and never end.
func (s *hosts) ssh() string {
	script := "#!/bin/sh\ncase $1 in\n"
	for id, h := range s.booted {
		script += id + ") " + strings.Join(h.Command().Args, " ") + ` sh -c "$2";;` + "\n"
	}
	path := filepath.Join(s.shared, "ssh")
	if err := os.WriteFile(path, []byte(script+"esac\n[ $? = 1 ] && exit 1\nexit 255\n"), 0o700); err != nil {
		s.t.Fatal(err)
	}
	return path
}

// buildPackage makes a package whose installation restarts both daemons, as their own do.
func (s *hosts) buildPackage(version string) {
	site.Exec(s.t, "sh", "-ec", `cd "$0"; mkdir -p p/DEBIAN
		printf 'Package: mail-fix\nVersion: %s\nArchitecture: all\nMaintainer: test\nDescription: test\n' "$1" >p/DEBIAN/control
		printf '#!/bin/sh\n[ -z "$2" ] || systemctl restart dovecot postfix\n' >p/DEBIAN/postinst
		chmod 755 p/DEBIAN p/DEBIAN/postinst; dpkg-deb --build p "$1.deb"`, s.shared, version)
}
