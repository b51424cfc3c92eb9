// Package takeover takes a Stalwart over from a unit with a sandbox, on one booted host. It types the
// operator's commands, and asks systemd and the kernel what runs. Package guides follows the whole guide.
//
// The Stalwart is the project's fake, unless ROSTER_TEST_STALWART names the real program.
package takeover

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/systemd"
	"roster/integration/rig/testmail"
)

func TestMain(m *testing.M) { cluster.Main(m) }

const (
	bound    = 2 * time.Minute
	password = "gondola 7 quartz xylem"

	blockFile = "/etc/systemd/system/stalwart.service.d/zz-roster-taken-over.conf"
	// mainPID prints the process of Stalwart's unit, or 0. servingPID prints those that listen for IMAP.
	mainPID    = "systemctl show --property=MainPID --value stalwart"
	servingPID = "ss -Hltnp sport = :993 | grep -oP 'pid=\\K[0-9]+' | sort -u"
)

// unit also notes each process that it reloads. Only its own variables lead the fake to its store.
const unit = `[Service]
ExecStart=/usr/local/bin/stalwart --config=/etc/stalwart/config.json
ExecReload=/bin/sh -c 'test "$MAINPID" && echo $MAINPID >>/var/lib/stalwart/reloaded'
EnvironmentFile=/etc/stalwart/stalwart.env
User=stalwart
StateDirectory=stalwart
ReadWritePaths=/shared
KillMode=process
Restart=on-failure
RestartSec=1
` + systemd.Sandbox + `
[Install]
WantedBy=test.target
`

// host has one member, and a Stalwart under its unit.
type host struct {
	*testing.T
	system   *systemd.Host
	net      *netns.Host
	stalwart program.Program
	// store is the folder of the fake's store.
	store string
	token string
}

// boot returns nil in the process that runs the test again in its own network. config replaces that of a
// shared store, unless it is empty.
func boot(t *testing.T, config string) *host {
	t.Parallel()
	network, inside := netns.Enter(t)
	if !inside {
		return nil
	}
	shared := t.TempDir()
	h := &host{T: t, net: network.Host(), store: filepath.Join(shared, "store")}
	var err error
	h.stalwart, err = program.Find(t.TempDir())
	h.must(errors.Join(err, os.Chmod(shared, 0o777)))
	var stores program.Stores
	if h.stalwart.Real() {
		var stop func()
		stores, stop, err = program.StartStores(netns.Hub)
		h.must(err)
		t.Cleanup(stop)
	}
	h.prepare(stores, filepath.Join(shared, "config.json"))
	if config != "" {
		h.must(os.WriteFile(filepath.Join(shared, "config.json"), []byte(config), 0o644))
	}
	for from, to := range map[string]string{cluster.Binary(t): "roster", h.stalwart.Path: "stalwart", "../../scripts/packages": "packages"} {
		h.must(exec.Command("cp", "-rL", from, filepath.Join(shared, to)).Run())
	}
	h.system = systemd.BootSharing(t, "/", shared, h.net, map[string]string{
		"/etc/hosts":                                           "127.0.0.1 localhost\n" + h.net.Address + " mail-1.example.org mail-1\n",
		"/etc/stalwart/stalwart.env":                           "FAKE_STORE=/shared/store\nRUST_MIN_STACK=67108864\n",
		"/etc/systemd/system/stalwart.service":                 unit,
		"/etc/systemd/system/stalwart.service.d/operator.conf": "[Service]\nLimitNOFILE=3000\nSupplementaryGroups=mail\n",
	})
	t.Cleanup(func() {
		if t.Failed() {
			out, _ := h.try("roster status; tail -n 20 /var/lib/roster/agent/daemons/stalwart/*.log")
			t.Log(out)
		}
	})
	if !h.stalwart.Is016() { // SIGHUP would end it
		h.sh(`echo 'ExecReload=/bin/sh -c "kill -HUP $MAINPID"' >>/etc/systemd/system/stalwart.service.d/operator.conf`)
	}
	out := h.sh(`hostname mail-1; hostname >/etc/hostname
		install /shared/roster /usr/bin; install /shared/stalwart /usr/local/bin
		cp -r /shared/packages/units/* /usr/lib/systemd/system; mkdir -p /etc/roster /var/lib/roster; sh /shared/packages/after-install.sh
		systemctl add-wants test.target roster-agent.service roster-server.service
		useradd --system stalwart
		install -m 640 -g mail /shared/config.json /etc/stalwart # only the operator's drop-in gives that group
		systemctl enable --now stalwart
		roster init --cluster mail --name m1 --address ` + h.net.Address + `:7401 --raft-address ` + h.net.Address + `:7400 --start`)
	h.token = regexp.MustCompile(`roster-agent-[\w-]{40,}`).FindString(out)
	_ = h.logIn().Close()
	return h
}

// prepare writes the config of a shared store, and gives that store its first settings.
func (h *host) prepare(stores program.Stores, config string) {
	h.must(os.WriteFile(config, []byte(stores.Config()), 0o644))
	h.must(h.stalwart.Prepare(config, password, []string{"FAKE_STORE=" + h.store, "RUST_MIN_STACK=67108864"}, func(s program.Settings) error {
		domain, err := s.Create("x:Domain", program.Object{"name": "example.org"})
		_, err2 := s.Create("x:Account", program.Object{"@type": "User", "name": "boss", "domainId": domain, "roles": program.Object{"@type": "Admin"},
			"credentials": program.Object{"0": program.Object{"@type": "Password", "secret": program.CheapHash(password)}}})
		redis := program.Object{"@type": "Redis", "url": fmt.Sprintf("redis://%s:%d", stores.Host, stores.Redis)}
		return errors.Join(err, err2,
			s.Update("x:SystemSettings", "singleton", program.Object{"defaultHostname": "mail.example.org", "defaultDomainId": domain}),
			s.Update("x:InMemoryStore", "singleton", redis), s.Update("x:Coordinator", "singleton", redis),
			s.Update("x:SpamPyzor", "singleton", program.Object{"enable": false})) // there is no name server
	}))
}

func (h *host) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

// needFake skips a test that only the fake can play.
func needFake(t *testing.T) {
	if os.Getenv("ROSTER_TEST_STALWART") != "" {
		t.Skip("this needs the fake Stalwart")
	}
}

func (h *host) try(commands string) (string, error) {
	cmd := h.system.Command("bash", "-e", "-c", "cd\n"+commands)
	cmd.Env = []string{"HOME=/root", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "ROSTER_STALWART_PASSWORD=" + password}
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// sh runs commands as root. They must succeed.
func (h *host) sh(commands string) string {
	h.Helper()
	out, err := h.try(commands)
	if err != nil {
		h.Fatalf("%s: %v\n%s", commands, err, out)
	}
	return out
}

// until waits until commands succeed.
func (h *host) until(commands string) {
	h.Helper()
	await.Within(h, bound, 200*time.Millisecond, commands, func() error {
		if out, err := h.try(commands); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

func (h *host) logIn() (session *testmail.IMAP) {
	h.Helper()
	client := testmail.Dialer{Connect: h.net.Dial, Patience: bound / 2, TLS: testmail.AnyCertificate()}
	await.Within(h, bound, 200*time.Millisecond, "a login", func() (err error) {
		session, err = client.Login(h.net.Address+":993", "boss@example.org", password)
		return err
	})
	return session
}

func (h *host) joinCommand(storage string) string {
	return "roster agent join " + h.token + " --start --take-over --yes --host " + h.net.Address + " --admin boss@example.org --storage " + storage
}

// join joins the host, and applies a topology with what runs there.
func (h *host) join(storage string) {
	h.Helper()
	h.Log(h.sh(h.joinCommand(storage)))
	tasks := "--tasks"
	if storage == "local" {
		tasks = ""
	}
	h.until("roster status --check; out=$(roster topology import " + tasks + " --replace -f mail.yaml 2>&1); [[ $out != *Warning* ]]")
	h.sh("roster topology apply -f mail.yaml --yes")
}

// takeOver also activates the node, and waits until the unit is blocked.
func (h *host) takeOver(storage string) {
	h.Helper()
	h.join(storage)
	h.sh("roster node activate mail-1")
	h.until("test -e " + blockFile)
	h.settles()
}

func (h *host) settles() {
	h.Helper()
	h.until("roster status | tee /dev/stderr | grep -q '^OK.*no changes pending'")
}

// crash kills the process that serves, and returns the next one.
func (h *host) crash() string {
	h.Helper()
	old := h.sh(servingPID)
	h.sh("kill -9 " + old)
	h.until(`pid=$(` + servingPID + `); [ -n "$pid" ]; [ "$pid" != ` + old + " ]")
	_ = h.logIn().Close()
	return h.sh(servingPID)
}

func (h *host) limits(pid string) string { return h.sh("set -- " + pid + "\n" + systemd.LimitsOf) }

// advises waits until status names a command.
func (h *host) advises(command string) {
	h.Helper()
	h.until("roster status | tee /dev/stderr | grep '" + command + "'")
	h.Log(h.sh("roster status"))
}
