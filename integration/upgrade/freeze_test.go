//go:build freeze

package upgrade

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/frozen"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/internal/release"
)

const agentConfig = `node: mail-1
dir: /var/lib/roster/agent
members: [127.0.0.1:7401]
region: eu
zone: eu-1
labels: {disk: ssd}
probe_interval: 1s
fence: [/bin/false, "{node}"]
fence_test: [/bin/true, "{node}"]
fence_timeout: 30s
protect_peer_ports: true
balancer: {listen: "127.0.0.1:7510", allow: [127.0.0.1]}
daemons:
  - preset: dovecot
    storage: files-1
    services:
      - {name: imap, endpoints: [{host: 127.0.0.1, port: 143, tls: starttls}]}
      - {name: pop3, endpoints: [{host: 127.0.0.1, port: 110, tls: starttls}]}
      - {name: managesieve, endpoints: [{host: 127.0.0.1, port: 4190, tls: starttls}]}
  - driver: stalwart
    storage: db-1
    services:
      - {name: jmap, endpoints: [{host: 127.0.0.1, port: 8080, tls: none}]}
    stalwart:
      program: /usr/bin/stalwart
      config: /etc/roster/stalwart.json
      hostname: mail-1.example.org
      admin: admin
      password_file: /etc/roster/stalwart-password
      env: {FAKE_STORE: /var/lib/stalwart}
  - name: calendars
    driver: stalwart
    storage: db-2
    services:
      - {name: webdav, endpoints: [{host: 127.0.0.1, port: 8081, tls: none}]}
    stalwart:
      program: /usr/bin/stalwart
      config: /etc/roster/stalwart-0.16.json
      hostname: mail-1.example.org
      management_port: 18090
      admin: admin
      password_file: /etc/roster/stalwart-password
      env: {FAKE_STORE: /var/lib/stalwart-0.16}
  - driver: builtin
    services:
      - {name: lmtp, endpoints: [{host: 127.0.0.1, port: 2024, tls: none}]}
      - {name: smtp-outbound, endpoints: [{host: 127.0.0.1, port: 2025, tls: none}]}
    sender: {addresses: [192.0.2.7], helo: mail-1.example.org}
  - name: files
    driver: process
    services:
      - {name: files, endpoints: [{host: 127.0.0.1, port: 8001, tls: none}]}
    process: {argv: [/usr/bin/python3, -m, http.server, --bind, 127.0.0.1, "8001"]}
  - name: spare
    driver: process
    services:
      - {name: spare, endpoints: [{host: 127.0.0.1, port: 8003, tls: none}]}
    process: {argv: [/usr/bin/python3, -m, http.server, --bind, 127.0.0.1, "8003"]}
    check: {command: [/bin/true]}
  - name: notes
    driver: exec
    services:
      - {name: notes, endpoints: [{host: 127.0.0.1, port: 8002, tls: none}]}
    exec:
      start: [systemd-run, --collect, --unit, notes, /usr/bin/python3, -m, http.server, --bind, 127.0.0.1, "8002"]
      stop: [systemctl, stop, notes]
      status: [sh, -c, 'systemctl is-active --quiet notes || exit 3; systemctl show --value -p MainPID notes']
`

// The floors are 0, so that a maintenance may drain the only node.
const firstTopology = `# Comments are stored too.
name: first
pools:
  - {name: all, services: [imap, jmap, webdav, lmtp, files, notes, smtp-outbound, managesieve], scale: {metric: sessions, target: 100, min: 1, max: 2}}
services:
  - {name: imap, floor: 0, drain_idle: 10s, rebalance_sessions: true}
  - {name: jmap, floor: 0}
  - {name: webdav, floor: 0}
  - {name: lmtp, floor: 0}
  - {name: files, floor: 0, drain_timeout: 1m}
  - {name: notes, floor: 0, drain_timeout: 1m}
  - {name: smtp-outbound, floor: 0}
  - {name: managesieve, floor: 0}
policy: {drain_delay: 5s}
stores: [{name: db-2, where: {region: eu}}]
dns:
  zone: cluster.example.org
  ttl: 5s
  name_servers: [ns1.example.org]
  balancers: {eu: [192.0.2.1]}
  records: [{name: _acme-challenge.imap, type: CNAME, value: imap.acme.example.org}]
`

// The second topology adds `users` and `domains`, and begins a long drain of managesieve.
var secondTopology = strings.NewReplacer(
	"name: first", "name: second",
	", managesieve]", "], users: by-name",
	"  - {name: managesieve, floor: 0}\n", "",
	"name: smtp-outbound,", "name: smtp-outbound, domains: [example.org],",
	", rebalance_sessions: true", "", // a pool with users cannot have it
	"drain_delay: 5s", "drain_delay: 1h",
).Replace(firstTopology)

// dovecotDatabases replaces PAM, which cannot be the only passdb with `users`.
const dovecotDatabases = `passdb {
  driver = passwd-file
  args = /etc/dovecot/users
  result_success = continue-ok
}
userdb {
  driver = passwd-file
  args = /etc/dovecot/users
  result_success = continue-ok
}
`

const dovecotGuard = `mail_location = maildir:~/mail
mmap_disable = yes
mail_fsync = always
login_trusted_networks = 127.0.0.1
doveadm_password = test-word
local_name imap.example.org {
  ssl_cert = </etc/dovecot/second.crt
  ssl_key = </etc/dovecot/second.key
}
!include_try /var/lib/roster/agent/dovecot-users.conf
`

// hostFiles are the paths in the fixture. A boot empties /run, but an upgrade of the agent does not.
const hostFiles = "etc/roster var/lib/roster run/roster-users etc/dovecot/local.conf etc/dovecot/users etc/dovecot/conf.d/10-auth.conf"

// holdSession is a Python program. The check finds the mail of a user who has a session.
const holdSession = `import imaplib, time; s = imaplib.IMAP4("127.0.0.1"); s.login("ann@example.org", "test-word"); s.select(); time.sleep(600)`

// storeWithCoordinator returns the files of a store for the fake Stalwart 0.16. Only with a domain and a
// coordinator does the agent check that its process hears the other nodes.
func storeWithCoordinator(t *testing.T) map[string]string {
	t.Helper()
	dir := t.TempDir()
	config, store := filepath.Join(dir, "config.json"), filepath.Join(dir, "store")
	stalwart, err := program.Find(dir)
	if err := errors.Join(err, os.WriteFile(config, []byte(program.Stores{}.Config()), 0o600)); err != nil {
		t.Fatal(err)
	}
	err = stalwart.Prepare(config, "test-word", []string{"FAKE_STORE=" + store}, func(now program.Settings) error {
		domain, err := now.Create("x:Domain", program.Object{"name": "example.org"})
		return errors.Join(err,
			now.Update("x:SystemSettings", "singleton", program.Object{"defaultHostname": "mail.example.org", "defaultDomainId": domain}),
			now.Update("x:Coordinator", "singleton", program.Object{"@type": "Redis", "url": "redis://127.0.0.1:6379"}))
	})
	files := map[string]string{}
	err = errors.Join(err, fs.WalkDir(os.DirFS(store), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			files["/var/lib/stalwart-0.16/"+name] = read(t, filepath.Join(store, name))
		}
		return err
	}))
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// scripts/freeze.sh runs this.
func TestWriteTheFrozenHost(t *testing.T) {
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	roster, source := cluster.Release(t, root, release.Newest().Version)
	initial := map[string]string{
		"/etc/roster/agent.yaml":           agentConfig,
		"/etc/roster/stalwart.json":        program.Stores{}.Config(),
		"/etc/roster/stalwart-0.16.json":   program.Stores{}.Config(),
		"/etc/roster/stalwart-password":    "test-word",
		"/etc/dovecot/conf.d/10-auth.conf": dovecotDatabases,
		"/etc/dovecot/local.conf":          dovecotGuard,
		"/etc/dovecot/users":               "ann@example.org:{PLAIN}test-word:65534:65534::/srv/mail/ann::\n",
		"/first.yaml":                      firstTopology,
		"/second.yaml":                     secondTopology,
	}
	maps.Copy(initial, storeWithCoordinator(t))
	h := boot(t, network, roster, source, initial)
	h.Run("chmod", "600", "/etc/roster/stalwart-password")
	run := func(command string) { h.Run("sh", "-c", "roster "+command) }
	for i, unit := range members {
		place := fmt.Sprintf("--data /var/lib/roster/m%d --name m%[1]d --address 127.0.0.1:74%[2]d1 --raft-address 127.0.0.1:74%[2]d0", i+1, i)
		if i == 0 {
			run("init --no-certificates --cluster frozen --profile relaxed " + place)
		} else {
			run("join --member 127.0.0.1:7401 " + place)
		}
		systemctl(h, "start", unit)
		untilStatus(t, h, unit+" has a vote", func(s *cluster.Status) bool { return len(s.Members) == i+1 && !s.Sentences.Include("MEMBER_SILENT") })
	}
	systemctl(h, "start", "roster-agent")
	untilStatus(t, h, "the agent is up", func(s *cluster.Status) bool { return len(s.Nodes) == 1 })
	untilCommand(t, h, "test -e "+agentDir+"/dovecot-users.conf")
	run("topology apply --yes -f /first.yaml")
	untilStatus(t, h, "every service is ready", func(s *cluster.Status) bool { return servesAll(s) && s.Ready()["managesieve"] == 1 })
	// The command refuses to reboot its own host, so it gets another boot id.
	h.Run("unshare", "--mount", "sh", "-ec", "mount --bind /dev/null /proc/sys/kernel/random/boot_id; "+
		"roster maintenance run --yes --bake 1s --reason 'a new config' --allow-stop --queue keep --reboot --no-reboot-code 99 -- sh -c 'exit 99'")
	h.Run("sh", "-c", "systemd-run --unit render roster endpoint render --format haproxy --out /haproxy.cfg --watch --name lb-1 --check false")
	untilCommand(t, h, "roster status | grep lb-1")
	systemctl(h, "stop", "render")
	untilCommand(t, h, "roster incident list | grep over") // that of the maintenance
	// One member has a snapshot and later entries, the others only a log.
	run("member snapshot m1")
	run("node update mail-1 --capacity 200 --label rack=7")
	untilCommand(t, h, "roster topology apply --yes --allow-stop -f /second.yaml") // it needs the proof of the guard
	untilCommand(t, h, "grep managesieve "+agentDir+"/daemons/dovecot/drains")
	untilCommand(t, h, "grep 192.0.2.7 "+agentDir+"/daemons/builtin/sender.json")
	untilCommand(t, h, userIsServed)
	h.Run("systemd-run", "--unit", "session", "--property", "Restart=on-failure", "--property", "RestartSec=3", "python3", "-c", holdSession)
	untilCommand(t, h, "grep ann "+agentDir+"/daemons/dovecot/check-place.json")
	systemctl(h, "stop", "session")
	for _, file := range []string{"daemons/dovecot/chains.json", "daemons/calendars/check-place.json", "daemons/spare/idle-check.json", "peers.nft"} {
		untilCommand(t, h, "test -s "+agentDir+"/"+file)
	}
	h.Run("sh", "-c", "systemd-run --unit verify roster verify --watch --name probe-1 --interval 1h --allow-unverified "+
		"--user files-1=ann@example.org --password-file /etc/roster/stalwart-password")
	untilCommand(t, h, "roster verify list -o json | grep imap")
	systemctl(h, "stop", "verify")
	run("freeze --scope service:pop3 --for 1h --reason 'a reason'")
	untilCommand(t, h, "grep pop3 "+agentDir+"/set")
	systemctl(h, "stop", "roster-agent")
	untilStatus(t, h, "the node is down", func(s *cluster.Status) bool { return s.Nodes[0].State == "down" })
	// The leader writes the new incident in several steps. The snapshot and the logs must end with the same one.
	untilCommand(t, h, "roster incident list | grep ongoing")
	untilCommand(t, h, `before=$(roster event list -o json); sleep 15; test "$before" = "$(roster event list -o json)"`)

	run("member snapshot save /snapshot")
	files := map[string]string{"snapshot.json": ask(t, h, "member snapshot inspect /snapshot")}
	for name, command := range queries {
		files[name] = ask(t, h, command)
	}
	systemctl(h, "stop", members...)
	for name, command := range map[string]string{
		"snapshot": "cat /snapshot", frozen.HostFile: "tar -cz -C / --exclude=output.log --exclude=lock " + hostFiles,
	} {
		out, err := h.Command("sh", "-c", command).Output()
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(out)
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(os.Getenv("ROSTER_FREEZE_DIR"), name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
