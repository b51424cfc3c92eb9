package stalwart

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	filev1 "roster/proto/roster/file/v1"
)

// Stalwart refuses weaker passwords.
const password = "gondola 7 quartz xylem"

// mailServers are the Stalwart processes of a cluster, with their stores.
type mailServers struct {
	program.Program
	dir    string
	stores program.Stores
	// purgeEvery is how often each process of the fake schedules a purge. 0: once a day.
	purgeEvery time.Duration
}

// newMailServers finds the program and starts its stores. The fake runs as the version of
// the scenario.
func newMailServers(t *testing.T, dir string, o scenario) *mailServers {
	t.Helper()
	s := &mailServers{dir: dir}
	found, err := program.Find(dir)
	if err != nil {
		t.Fatal(err)
	}
	s.Program = found.As(t, o.as)
	if o.upgradesStalwart {
		s.Program = s.Install(t, filepath.Join(dir, "installed-stalwart"))
	}
	if s.Real() {
		var stop func()
		if s.stores, stop, err = program.StartStores(netns.Hub); err == nil {
			t.Cleanup(stop)
		}
	}
	if err == nil {
		err = s.prepare(o)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *mailServers) env() map[string]string {
	// A real program without optimisation needs the larger stack.
	return map[string]string{"FAKE_STORE": filepath.Join(s.dir, "store"), "RUST_MIN_STACK": "67108864", "FAKE_PURGE_EVERY": s.purgeEvery.String()}
}

func (s *mailServers) file(name, text string) string {
	path := filepath.Join(s.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		panic(err)
	}
	return path
}

// config returns the agent's config for the Stalwart of a node.
func (s *mailServers) config(node int) *filev1.StalwartConfig {
	return &filev1.StalwartConfig{
		Program: s.Path, Config: s.file("config.json", s.stores.Config()), Hostname: fmt.Sprintf("mail-%d.example.test", node),
		Admin: "admin", PasswordFile: s.file("password", password), Env: s.env(),
	}
}

// prepare changes the settings of a new database for these tests.
func (s *mailServers) prepare(o scenario) error {
	return s.Prepare(s.config(0).GetConfig(), password, []string{"FAKE_STORE=" + s.env()["FAKE_STORE"]}, func(now program.Settings) error {
		redis := program.Object{"@type": "Redis", "url": fmt.Sprintf("redis://%s:%d", s.stores.Host, s.stores.Redis)}
		var err error
		if !o.defaultLimits {
			err = liftLimits(now)
		}
		_, err2 := now.Create("x:Tracer", program.Object{"@type": "Stdout", "enable": true, "ansi": false})
		if o.proxied {
			_, err := addAdmin(now)
			trusted := program.Object{"proxyTrustedNetworks": program.Object{netns.Hub: true}}
			err2 = errors.Join(err2, err, now.Update("x:SystemSettings", "singleton", trusted))
		}
		if o.relays {
			err2 = errors.Join(err2, relayToRemote(s.Program, now))
		}
		if o.settings != nil {
			err2 = errors.Join(err2, o.settings(now))
		}
		return errors.Join(err, err2,
			now.Update("x:InMemoryStore", "singleton", redis),
			now.Update("x:Coordinator", "singleton", redis),
			now.Update("x:Imap", "singleton", program.Object{"allowPlainTextAuth": true}),
			// Without a name server, Stalwart cannot find Pyzor's host, and then applies no
			// settings.
			now.Update("x:SpamPyzor", "singleton", program.Object{"enable": false}))
	})
}

// addAdmin creates the default domain and its administrator. In a cluster with a domain, Roster's own
// login works only from the host.
func addAdmin(now program.Settings) (domain string, err error) {
	domain, err = now.Create("x:Domain", program.Object{"name": "host.test"})
	_, err2 := now.Create("x:Account", program.Object{"@type": "User", "name": "admin", "domainId": domain, "roles": program.Object{"@type": "Admin"},
		"credentials": program.Object{"0": program.Object{"@type": "Password", "secret": program.CheapHash(password)}}})
	return domain, errors.Join(err, err2,
		now.Update("x:SystemSettings", "singleton", program.Object{"defaultHostname": "mail.host.test", "defaultDomainId": domain}))
}

// limitConnections creates the default limit of connections, which exempts HAProxy as in the guide.
// Stalwart creates its default limits only if it finds none.
func limitConnections(now program.Settings) error {
	_, err := now.Create("x:MtaInboundThrottle", program.Object{"description": "Sender IP throttle", "enable": true,
		"key": program.Object{"remoteIp": true}, "match": program.Object{"else": "remote_ip != '" + netns.Hub + "'"},
		"rate": program.Object{"count": 5, "period": 1000}})
	return err
}

// limitsOfTheGuide creates both default limits.
func limitsOfTheGuide(now program.Settings) error {
	_, err := now.Create("x:MtaInboundThrottle", program.Object{"description": "Sender address to recipient throttle", "enable": true,
		"key": program.Object{"senderDomain": true, "rcpt": true}, "rate": program.Object{"count": 25, "period": time.Hour.Milliseconds()}})
	return errors.Join(err, limitConnections(now))
}

// liftLimits turns the limit of messages and the spam filter off. The limit of connections stays.
func liftLimits(now program.Settings) error {
	return errors.Join(limitConnections(now), now.Update("x:SpamSettings", "singleton", program.Object{"enable": false}))
}

// addUsers creates accounts through any node that serves JMAP.
func (s *mailServers) addUsers(users ...string) error {
	now := program.Settings{Base: webScheme + front("jmap"), Password: password}
	domain, err := now.Create("x:Domain", program.Object{"name": "example.test"})
	for _, user := range users {
		if err != nil {
			return err
		}
		name, _, _ := strings.Cut(user, "@")
		_, err = now.Create("x:Account", program.Object{"@type": "User", "name": name, "domainId": domain,
			"credentials": program.Object{"0": program.Object{"@type": "Password", "secret": program.CheapHash(password)}}})
	}
	return err
}
