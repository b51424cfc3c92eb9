package platform

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
	"roster/internal/health/checkpart"
)

// staticUsers replaces the userdb of Dovecot 2.3, as many guides do.
const staticUsers = `sed -i '/^userdb {/,/^}/d' /etc/dovecot/local.conf
printf '%s\n' 'userdb {' 'driver = static' 'args = uid=5000 gid=5000 home=/var/vmail/%d/%n' '}' >>/etc/dovecot/local.conf`

// The platform fails a test in which a process of Dovecot crashes.
func TestAQuietPlatformWithAStaticUserdbOutlivesAnOutageOfMariaDB(t *testing.T) {
	require.Slow(t)
	if p := start(t, platform.Options{Hosts: 1, Directory: platform.MariaDB, Configure: staticUsers}); p != nil {
		p.outliveOutage("", "")
	}
}

func TestAQuietPlatformWithDovecot24OutlivesAnOutageOfMariaDB(t *testing.T) {
	require.Slow(t)
	require.Debian(t)
	root := systemd.Install(t, "trixie", platform.Packages)
	if p := start(t, platform.Options{Hosts: 1, Directory: platform.MariaDB, Root: root}); p != nil {
		p.outliveOutage("true", "false")
	}
}

// outliveOutage stops MariaDB while no client works. user-lookup must have one value before, and one meanwhile.
func (p *fixture) outliveOutage(before, meanwhile string) {
	const outage = 35 * time.Second
	h := p.Hosts[0]
	p.awaitUserLookup(h, before)
	p.Database().Stop()
	time.Sleep(outage) // the length of the fault
	p.awaitUserLookup(h, meanwhile)
	p.Database().Start()
	back := time.Now()
	p.awaitUserLookup(h, before)
	p.T.Logf("user-lookup is as before %.0f s after the outage", time.Since(back).Seconds())
	cluster.Until(p.T, platform.Bound, "all works", p.allWorks)
}

// awaitUserLookup waits until `node get` and `agent check` give that part a value. Without one, it is not tried.
func (p *fixture) awaitUserLookup(h *platform.Host, want string) {
	p.T.Helper()
	cluster.Until(p.T, platform.Bound, "user-lookup has its value", func() error {
		var node, inspection any
		p.Must(p.JSON(&node, "node", "get", h.Name))
		p.Must(json.Unmarshal([]byte(h.Sh(`"$ROSTER" agent check -o json 2>/dev/null || true`)), &inspection))
		for command, output := range map[string]any{"node get": node, "agent check": inspection} {
			if value, found := signalIn(output, checkpart.UserLookup); !found || value != want {
				return fmt.Errorf("%s: found %t, with the value %q", command, found, value)
			}
		}
		return nil
	})
}

// signalIn returns the value of the first signal of a part in some JSON.
func signalIn(output any, part string) (value string, found bool) {
	var inner []any
	switch v := output.(type) {
	case []any:
		inner = v
	case map[string]any:
		if name, _ := v["name"].(string); strings.HasSuffix(name, part) {
			value, _ = v["value"].(string)
			return strings.TrimPrefix(value, "unspecified"), true
		}
		for _, field := range v {
			inner = append(inner, field)
		}
	}
	for _, item := range inner {
		if value, found := signalIn(item, part); found {
			return value, true
		}
	}
	return "", false
}

// withCustomer adds a customer who has an account and a passwd-file, before the platform's databases.
const withCustomer = `home=/var/vmail/bert; install -d -o 6002 -g 6002 $home $home/leaves.test $home/leaves.test/u
echo "u@leaves.test:{PLAIN}` + accounts.Password + `:6002:6002::$home/leaves.test/u" >"$SHARED/bert"
for kind in passdb userdb; do printf '%s\n' "$kind {" 'driver = passwd-file' "args = $SHARED/bert" '}'; done >/etc/dovecot/conf.d/00-bert.conf`

func TestADeletedCustomerClosesNoHostAndEndsNoSession(t *testing.T) {
	require.Slow(t)
	p := boot(t, platform.Options{Configure: withCustomer})
	if p == nil {
		return
	}
	h := p.Hosts[0]
	leaver, err := p.ClientOf(h.Net.Address).Login("u@leaves.test", accounts.Password)
	p.Must(err)
	p.Adopt()
	p.Serve()
	h.Sh("grep /var/vmail/bert /var/lib/roster/agent/daemons/dovecot/" + checkpart.RecordFile)
	stayer, err := p.ClientOf(h.Net.Address).Login(p.NextUser(), accounts.Password)
	p.Must(err)

	p.Must(leaver.Logout())
	h.Sh(`rm -r /var/vmail/bert; : >"$SHARED/bert"`)
	began := time.Now()
	await.Within(t, platform.Bound, time.Second, "the time is over", func() error {
		p.Must(errors.Join(p.noneClosed(), p.StatusOK()))
		return unless(time.Since(began) > quietTime, "it is too early")
	})
	p.Must(stayer.Select())

	repair := platform.StoreUnmounted(h)
	cluster.Until(t, platform.Bound, "a lost store still closes the host", func() error {
		return unless(len(p.Closed()[h.Name]) > 0, "it is open")
	})
	repair()
}
