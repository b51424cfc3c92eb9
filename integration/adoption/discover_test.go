package adoption

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/integration/rig/testpty"
)

// discovered is a daemon in the JSON of `agent discover`.
type discovered struct {
	Driver, Storage string
	Services        []struct {
		Name      string
		Endpoints []struct {
			Port  int
			TLS   string
			Proxy string `json:"proxy_protocol"`
		}
	}
	Stalwart struct {
		Admin          string
		ManagementPort int `json:"management_port"`
	}
}

// endpoints returns one word for each service and port, sorted.
func (d discovered) endpoints() (all []string) {
	for _, s := range d.Services {
		for _, e := range s.Endpoints {
			all = append(all, fmt.Sprint(s.Name, ":", e.Port)+map[string]string{"implicit": "+tls"}[e.TLS]+map[string]string{"v2": "+proxy"}[e.Proxy])
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// startStalwart starts a Stalwart at an address, with a command line before it. It trusts some networks as
// proxies. It returns the file with the password.
func startStalwart(t *testing.T, address string, trusted program.Object, before ...string) string {
	t.Helper()
	t.Setenv("ROSTER_TEST_STALWART", "") // the fake needs no stores
	dir := t.TempDir()
	config, password, store := filepath.Join(dir, "config.json"), filepath.Join(dir, "password"), "FAKE_STORE="+filepath.Join(dir, "store")
	write(t, config, program.Stores{}.Config())
	writeSecret(t, password, "secret")
	stalwart, err := program.Find(dir)
	if err == nil {
		err = stalwart.Prepare(config, "secret", []string{store}, func(now program.Settings) error {
			_, err := now.Create("x:NetworkListener", program.Object{"name": "manage", "protocol": "http", "bind": program.Object{"127.0.0.1:9000": true}})
			return errors.Join(err, stalwart.AddListeners(now, address), now.Update("x:SystemSettings", "singleton", program.Object{"proxyTrustedNetworks": trusted}))
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	background(t, slices.Concat(before, []string{"env", store, "STALWART_RECOVERY_ADMIN=admin:secret", stalwart.Path, "--config", config})...)
	listens(t, address+":587")
	return password
}

func background(t *testing.T, argv ...string) {
	t.Helper()
	cmd := exec.Command(argv[0], argv[1:]...)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
}

func listens(t *testing.T, address string) {
	t.Helper()
	cluster.Until(t, time.Minute, address, func() error {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			conn.Close()
		}
		return err
	})
}

func onlyDaemon(t *testing.T, text string) discovered {
	t.Helper()
	var config struct{ Daemons []discovered }
	if err := json.Unmarshal([]byte(text), &config); err != nil || len(config.Daemons) != 1 {
		t.Fatalf("%v: %s", err, text)
	}
	return config.Daemons[0]
}

func TestDiscoverAsksAndWritesOnlyANewFile(t *testing.T) {
	require.Real(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	password, path := startStalwart(t, "0.0.0.0", nil), filepath.Join(t.TempDir(), "etc", "agent.yaml")
	write := []string{"agent", "discover", "--write", "--config", path, "-o", "json"}
	if r := cluster.Run(t, write...); r.Code != 1 || !strings.Contains(r.Stdout+r.Stderr, "--storage") {
		t.Errorf("without a terminal: %s", r)
	}

	cmd := exec.Command(cluster.Binary(t), append(write, "--admin", "admin")...)
	cmd.Stdin, cmd.Stderr = testpty.With(t, "\npostgresql-1\n"+password+"\n"), t.Output() // an empty answer repeats the question
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	d, want := onlyDaemon(t, string(out)), []string{"imap:143", "imap:993+tls", "jmap:8080", "smtp-inbound:25", "submission:587", "webdav:8081"}
	if d.Driver != "stalwart" || d.Storage != "postgresql-1" || d.Stalwart.Admin != "admin" || !slices.Equal(d.endpoints(), want) {
		t.Errorf("%v in %s", d.endpoints(), out)
	}
	written, err := os.ReadFile(path)
	if err != nil || !strings.Contains(string(written), "password_file: "+password) {
		t.Errorf("%v: %s", err, written)
	}
	again := cluster.Run(t, append(write, "--storage", "other", "--admin", "admin", "--password-file", password)...)
	if now, _ := os.ReadFile(path); again.Code != 1 || string(now) != string(written) {
		t.Errorf("over a file: %s\n%s", again, now)
	}
}

func discover(t *testing.T, password string) discovered {
	t.Helper()
	return onlyDaemon(t, cluster.Run(t, "agent", "discover", "--storage", "local", "--admin", "admin", "--password-file", password, "-o", "json").OK(t).Stdout)
}

func TestDiscoverReadsThePortsAndTrustedProxiesOfStalwart(t *testing.T) {
	require.Slow(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	dir := t.TempDir()
	config, password, store := filepath.Join(dir, "config.json"), filepath.Join(dir, "password"), "FAKE_STORE="+dir+"/store"
	stalwart, err := program.Find(dir)
	var stores program.Stores
	if stalwart.Real() {
		var stop func()
		if stores, stop, err = program.StartStores("127.0.0.1"); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(stop)
		stores, err = stores.NewDatabase()
	}
	err = errors.Join(err, os.WriteFile(password, []byte("secret"), 0o600), os.WriteFile(config, []byte(stores.Config()), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	err = stalwart.Prepare(config, "secret", []string{store}, func(s program.Settings) error {
		listen := func(name, protocol, bind string, trusted program.Object) error {
			_, err := s.Create("x:NetworkListener", program.Object{"name": name, "protocol": protocol, "bind": program.Object{bind: true}, "overrideProxyTrustedNetworks": trusted})
			return err
		}
		inherited, nobody := program.Object{}, program.Object{"255.255.255.255": true}
		domain, err := s.Create("x:Domain", program.Object{"name": "example.test"})
		return errors.Join(err, s.Update("x:SpamPyzor", "singleton", program.Object{"enable": false}),
			s.Update("x:SystemSettings", "singleton", program.Object{"defaultHostname": "mail.example.test", "defaultDomainId": domain, "proxyTrustedNetworks": program.Object{"192.0.2.9": true}}),
			listen("mx", "smtp", "0.0.0.0:25", inherited), listen("users", "smtp", "0.0.0.0:2587", inherited),
			listen("imap", "imap", "0.0.0.0:143", nobody), listen("admin", "http", "127.0.0.1:8080", inherited))
	})
	if err != nil {
		t.Fatal(err)
	}
	background(t, "env", store, "STALWART_HOSTNAME=mail.example.test", "STALWART_RECOVERY_ADMIN=admin:secret", stalwart.Path, "--config", config)
	cluster.Until(t, 3*time.Minute, "Stalwart answers", func() error {
		_, err := program.Settings{Base: "http://127.0.0.1:8080", Password: "secret"}.List("x:NetworkListener")
		return err
	})
	if got := discover(t, password).endpoints(); !slices.Equal(got, []string{"imap:143", "smtp-inbound:25+proxy", "submission:2587+proxy"}) {
		t.Error(got)
	}
}

var container = []string{"unshare", "--pid", "--fork", "--kill-child"}

func TestDiscoverFindsAContainerThatWantsAProxyHeader(t *testing.T) {
	require.Slow(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	d := discover(t, startStalwart(t, netns.Hub, program.Object{"10.77.0.0/24": true, "127.0.0.1": true}, container...))
	want := []string{"imap:143+proxy", "imap:993+tls+proxy", "jmap:8080+proxy", "smtp-inbound:25+proxy", "submission:587+proxy", "webdav:8081+proxy"}
	if d.Driver != "external" || d.Stalwart.ManagementPort != 9000 || !slices.Equal(d.endpoints(), want) {
		t.Errorf("%v in %+v", d.endpoints(), d)
	}
}

func TestDiscoverFindsThePublishedPortsOfAContainer(t *testing.T) {
	require.Long(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	own := network.Host()
	password := startStalwart(t, own.Address, nil, own.Argv(container...)...)
	self, _ := os.Executable()
	proxy := filepath.Join(t.TempDir(), dockerProxy)
	if out, err := exec.Command("cp", self, proxy).CombinedOutput(); err != nil {
		t.Fatal(err, string(out))
	}
	background(t, proxy, "-host-ip", netns.Hub, "-host-port", "1143", "-container-ip", own.Address, "-container-port", "143")
	listens(t, netns.Hub+":1143")
	if d := discover(t, password); d.Driver != "external" || !slices.Equal(d.endpoints(), []string{"imap:1143"}) {
		t.Errorf("%+v", d)
	}
}

// dockerProxy is the name under which this test program runs publish.
const dockerProxy = "docker-proxy"

// publish passes connections on to a container, as Docker's program does.
func publish() error {
	flags := flag.NewFlagSet(dockerProxy, flag.ExitOnError)
	get := func(name string) *string { return flags.String(name, "", "") }
	host, port, to, toPort := get("host-ip"), get("host-port"), get("container-ip"), get("container-port")
	_ = flags.Parse(os.Args[1:]) // it exits
	listener, err := net.Listen("tcp", net.JoinHostPort(*host, *port))
	for err == nil {
		var client, server net.Conn
		if client, err = listener.Accept(); err != nil {
			break
		}
		if server, err = net.Dial("tcp", net.JoinHostPort(*to, *toPort)); err == nil {
			go func() { _, _ = io.Copy(server, client); server.Close() }()
			go func() { _, _ = io.Copy(client, server); client.Close() }()
		}
	}
	return err
}

func TestDiscoverOffersExchangeOnlyIfItIsOn(t *testing.T) {
	require.Long(t)
	if _, inside := netns.Enter(t); !inside {
		return
	}
	password := startStalwart(t, "0.0.0.0", nil)
	offers := func() bool { return slices.Contains(discover(t, password).endpoints(), "exchange:8080") }
	if offers() {
		t.Error("it offers exchange, which is off")
	}
	now := program.Settings{Base: "http://127.0.0.1:9000", Password: "secret"}
	if err := now.Update("x:Exchange", "singleton", program.Object{"enable": true}); err != nil {
		t.Fatal(err)
	}
	if _, err := now.Create("x:Action", program.Object{"@type": "ReloadSettings"}); err != nil {
		t.Fatal(err)
	}
	if !offers() {
		t.Error("it leaves out exchange, which is on")
	}
}
