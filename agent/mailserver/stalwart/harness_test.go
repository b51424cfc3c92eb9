package stalwart_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"roster/integration/rig/await"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"

	"roster/agent/daemon"
	"roster/agent/daemon/conformance"
	"roster/agent/mailserver/stalwart"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	v1 "roster/proto/roster/v1"
)

// The tests use the project's fake Stalwart, or the real program if
// ROSTER_TEST_STALWART names one. Tests for a version other than that program's
// are skipped.
var server program.Program

// stores starts the databases for the real program, once for all tests.
var (
	stores = sync.OnceValues(func() (s program.Stores, err error) {
		s, stopStores, err = program.StartStores(loopback.Host)
		return s, err
	})
	stopStores func()
)

const patience = time.Minute

func TestMain(m *testing.M) {
	conformance.Agent(func(spec daemon.Spec, config string) (daemon.Driver, error) {
		c := &filev1.StalwartConfig{}
		if err := protojson.Unmarshal([]byte(config), c); err != nil {
			return nil, err
		}
		return stalwart.New(spec, c, false)
	})
	os.Exit(run(m))
}

func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "roster-stalwart")
	if err == nil {
		defer func() { _ = os.RemoveAll(dir) }()
		_ = os.Chmod(dir, 0o755) // some tests run it as another user, and fail without this
		server, err = program.Find(dir)
	}
	if err != nil {
		panic(err)
	}
	defer func() {
		if stopStores != nil {
			stopStores()
		}
	}()
	return m.Run()
}

// node is one host of a cluster, with the operator's config.
type node struct {
	*testing.T
	server program.Program
	spec   daemon.Spec
	config *filev1.StalwartConfig
	stores program.Stores
	// store is the folder with the fake's database.
	store string
	// database and redis connect the real program to its stores.
	database, redis *link
}

// Stalwart refuses weaker passwords.
const password = "gondola 7 quartz xylem"

// newHost returns a host with a version of Stalwart, or with the usual one if that is empty.
func newHost(t *testing.T, spec daemon.Spec, version string) *node {
	t.Helper()
	require.Processes(t)
	dir := loopback.Dir(t)
	n := &node{T: t, server: server.As(t, version), spec: spec, store: filepath.Join(dir, "store")}
	n.config = &filev1.StalwartConfig{
		Program: n.server.Path, Config: filepath.Join(dir, "config.json"), Admin: "admin", PasswordFile: filepath.Join(dir, "password"),
		ManagementPort: twoPorts(t), Env: map[string]string{"FAKE_STORE": n.store},
		AllowRecoveryAdmin: true, // most stores here have no domain
	}
	if stack := os.Getenv("RUST_MIN_STACK"); stack != "" { // a program without optimisation needs it
		n.config.Env["RUST_MIN_STACK"] = stack
	}
	write(t, n.config.PasswordFile, password+"\n")
	if server.Real() {
		var err error
		if n.stores, err = stores(); err == nil {
			n.stores, err = n.stores.NewDatabase()
		}
		if err != nil {
			t.Fatal(err)
		}
		n.database, n.redis = newLink(t, &n.stores.PostgreSQL), newLink(t, &n.stores.Redis)
	}
	return n
}

// byHand runs Stalwart with the operator's config, without the driver.
func (n *node) byHand(environment ...string) (pid int) {
	n.Helper()
	return n.runByHand(exec.Command(n.server.Path, "--config", n.config.Config), environment...)
}

// runByHand runs a command that becomes Stalwart. The process ends with the test.
func (n *node) runByHand(cmd *exec.Cmd, environment ...string) (pid int) {
	n.Helper()
	cmd.Env = append(os.Environ(), environment...)
	for key, value := range n.config.Env {
		cmd.Env = append(cmd.Env, key+"="+value)
	}
	if err := cmd.Start(); err != nil {
		n.Fatal(err)
	}
	ended := make(chan struct{})
	go func() { _ = cmd.Wait(); close(ended) }()
	n.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		<-ended
	})
	return cmd.Process.Pid
}

func write(t testing.TB, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// twoPorts returns a free port whose next port is free too.
func twoPorts(t testing.TB) uint32 {
	return uint32(loopback.Range(t, 2))
}

func (n *node) open() *stalwart.Driver {
	n.Helper()
	d, err := stalwart.New(n.spec, n.config, false)
	if err != nil {
		n.Fatal(err)
	}
	return d
}

// driver returns a driver. Its Stalwart process ends with the test.
func (n *node) driver() *stalwart.Driver {
	n.Helper()
	d := n.open()
	n.Cleanup(func() {
		if err := d.Set(context.Background(), daemon.Set{}); err != nil {
			n.Errorf("clean up: %v", err)
		}
		_ = d.Close()
	})
	return d
}

func (n *node) eventually(what string, holds func() error) {
	n.Helper()
	if err := await.Holds(patience, 20*time.Millisecond, holds); err != nil {
		log, _ := os.ReadFile(filepath.Join(n.spec.Dir, "output.log"))
		n.Fatalf("%s: %v\n%s", what, err, log)
	}
}

func (n *node) set(d daemon.Driver, want daemon.Set) {
	n.Helper()
	if err := d.Set(n.Context(), want); err != nil {
		n.Fatal(err)
	}
}

func (n *node) observe(d daemon.Driver) daemon.Observation {
	n.Helper()
	o, err := d.Observe(n.Context())
	if err != nil {
		n.Fatal(err)
	}
	return o
}

// modes waits until the services have these modes, and returns the last
// observation.
func (n *node) modes(d daemon.Driver, want daemon.Set) daemon.Observation {
	n.Helper()
	var o daemon.Observation
	n.eventually(fmt.Sprintf("the services are %v", want), func() error {
		o = n.observe(d)
		for name, mode := range want {
			if o.Services[name].Mode != mode {
				return fmt.Errorf("observed %+v", o)
			}
		}
		return nil
	})
	return o
}

func claim(name string, ports ...int) *v1.ServiceClaim {
	c := &v1.ServiceClaim{Name: name}
	for _, port := range ports {
		c.Endpoints = append(c.Endpoints, &v1.Endpoint{Service: name, Host: loopback.Host, Port: uint32(port)})
	}
	return c
}

// specOf returns a daemon that has no other one beside its folder. The driver would take the
// senders of push from there.
func specOf(t testing.TB, services ...*v1.ServiceClaim) daemon.Spec {
	dir := filepath.Join(loopback.Dir(t), "stalwart")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return daemon.Spec{Name: "stalwart", Dir: dir, Owner: "test", Services: services}
}
