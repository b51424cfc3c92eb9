package users

import (
	"testing"

	"roster/integration/rig/accounts"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

const directorConfig = `protocols = imap lmtp
listen = *
ssl = no
disable_plaintext_auth = no
log_path = /shared/log/director.dovecot
lmtp_proxy = yes
director_servers = 10.77.0.14
director_mail_servers = 10.77.0.11-10.77.0.13
passdb {
  driver = static
  args = proxy=y nopassword=y
}
service director {
  unix_listener login/director {
    mode = 0666
  }
  fifo_listener login/proxy-notify {
    mode = 0666
  }
  unix_listener director-userdb {
    mode = 0600
  }
  inet_listener {
    port = 9090
  }
}
service imap-login {
  executable = imap-login director
  service_count = 0
}
service lmtp {
  inet_listener lmtp {
    port = 24
  }
}
protocol lmtp {
  auth_socket_path = director-userdb
}
`

// The director and Roster choose different nodes for most users.
func TestAClusterBehindADirectorTurnsItOnAndOffWithoutTwoWriters(t *testing.T) {
	require.Slow(t)
	require.Debian(t)
	root := systemd.Install(t, "bookworm", dovecotPackages)
	s := newFixture(t, fullDemand)
	if s == nil {
		return
	}
	s.addNodes(root, 3)
	for _, h := range s.nodes {
		// Sessions from before Roster's part of the config must end too.
		h.addTo(localConf, "shutdown_clients = no")
		h.sh("doveadm reload")
	}
	s.claimProxy()
	s.apply("")
	director := s.boot(root, "director")
	director.write("/etc/dovecot/dovecot.conf", directorConfig)
	director.sh("systemctl start dovecot")
	s.awaitUsers(director, []string{accounts.User(0)})
	s.start(director.address)

	s.phase("the guard is added", func() {
		for _, h := range s.nodes {
			if result := s.CLI(s.topology("by-name")...); result.Code == 0 {
				t.Fatalf("%s has no guard, and Roster accepts the key: %s", h.name, result)
			}
			h.guard()
			s.serve(10)
		}
	})
	if moved := s.watcher.sightings().moved; moved > 0 {
		t.Errorf("%d users have left the director's choice before the key was set", moved)
	}
	s.phase("on", func() { s.apply("by-name") })
	s.planned("clients also go around the director", func() { s.everyUserWorks(s.nodes...) })
	s.planned("the key is removed", func() {
		s.apply("")
		s.serve(20)
		s.everyUserWorks(s.nodes[0])
		s.awaitOwners(s.nodes...)
	})
	s.phase("off", func() { s.apply("off") })
	s.planned("the director decides again", func() {
		s.everyUserWorks(director)
		for _, h := range s.nodes {
			for _, user := range s.usersOn(h) {
				director.sh("doveadm director status " + user + " | grep -F 'Current: " + h.address + "'")
			}
		}
	})
	s.judge()
}
