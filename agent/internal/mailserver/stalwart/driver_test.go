package stalwart_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"roster/agent/daemon"
	"roster/agent/daemon/conformance"
	"roster/agent/internal/mailserver/stalwart"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

func listen(port int) (net.Listener, error) { return net.Listen("tcp", loopback.Address(port)) }

func TestTheDriverKeepsTheContract(t *testing.T) {
	require.Long(t)
	keepsTheContract(t, func(t *testing.T, spec daemon.Spec) *node { return newNode(t, spec, listeners(spec)) })
}

func keepsTheContract(t *testing.T, host func(*testing.T, daemon.Spec) *node) {
	conformance.Run(t, func(t *testing.T, spec daemon.Spec) conformance.Subject {
		n := host(t, spec)
		return conformance.Subject{
			Open:     func(*testing.T) daemon.Driver { return n.open() },
			Mode:     v1.ChangeMode_CHANGE_MODE_OVERLAP,
			Outlives: true,
			Variant:  protojson.Format(n.config),
			ByHand:   func(*testing.T) { n.byHand() },
		}
	})
}

// stalwartProtocols maps the services of package conformance to Stalwart's
// protocol names.
var stalwartProtocols = map[string]string{"imap": "imap", "smtp-inbound": "smtp"}

// listeners returns the listeners of an operator's config for the services of a
// daemon.
func listeners(spec daemon.Spec) string {
	var text strings.Builder
	for _, s := range spec.Services {
		text.WriteString("\n[server.listener." + s.GetName() + "]\nprotocol = \"" + stalwartProtocols[s.GetName()] + "\"\nbind = [")
		for _, e := range s.GetEndpoints() {
			text.WriteString("\"" + loopback.Address(int(e.GetPort())) + "\", ")
		}
		text.WriteString("]\n")
	}
	return text.String()
}

// A node whose only service is outbound SMTP has a process without a port.
func TestOutboundIsSwitchedWithoutARestart(t *testing.T) {
	require.Real(t)
	port := loopback.Ports(t, 1)[0]
	n := newNode(t, specOf(t, claim("imap", port), claim("smtp-outbound")), "")
	d := n.driver()
	off := daemon.Set{"imap": daemon.Open, "smtp-outbound": daemon.Absent}
	on := daemon.Set{"imap": daemon.Open, "smtp-outbound": daemon.Open}
	n.set(d, off)
	pid := n.modes(d, off).PID
	for _, want := range []daemon.Set{on, off, on, {"imap": daemon.Open, "smtp-outbound": daemon.Closed}, off} {
		n.set(d, want)
		if o := n.modes(d, want); o.PID != pid {
			t.Fatalf("process %d was replaced by %d", pid, o.PID)
		}
	}

	// The next process starts with the same settings.
	if err := d.Replace(t.Context()); err != nil {
		t.Fatal(err)
	}
	if o := n.modes(d, off); o.PID == pid {
		t.Fatal("no other process has the place of the first")
	}
	alone := daemon.Set{"imap": daemon.Absent, "smtp-outbound": daemon.Open}
	n.set(d, alone)
	n.modes(d, alone)
	n.set(d, daemon.Set{"imap": daemon.Absent, "smtp-outbound": daemon.Absent})
	if o := n.observe(d); o.Running {
		t.Fatalf("observed %+v of a daemon without services", o)
	}
}

// If one setting has an error, Stalwart applies no new settings.
func TestOutboundIsOnUntilItsSettingsTakeEffect(t *testing.T) {
	require.Real(t)
	n := newNode(t, specOf(t, claim("imap", loopback.Ports(t, 1)[0]), claim("smtp-outbound")), "\n[server.allowed-ip]\nnonsense = \"\"\n")
	d := n.driver()
	on := daemon.Set{"imap": daemon.Open, "smtp-outbound": daemon.Open}
	n.set(d, on)
	n.modes(d, on)
	for range 2 {
		if err := d.Set(t.Context(), daemon.Set{"imap": daemon.Open}); err == nil || !strings.Contains(err.Error(), "server.allowed-ip") {
			t.Fatalf("%v, want an error that names the setting", err)
		}
		n.modes(d, on)
	}
}

// inBothVersions runs a test with a host of each version. The host has IMAP and outbound SMTP.
func inBothVersions(t *testing.T, test func(*testing.T, *node)) {
	spec := func(t *testing.T) daemon.Spec {
		return specOf(t, claim("imap", loopback.Ports(t, 1)[0]), claim("smtp-outbound"))
	}
	t.Run("0.15", func(t *testing.T) { test(t, newNode(t, spec(t), "")) })
	t.Run("0.16", func(t *testing.T) { test(t, newNode16(t, spec(t), func(settings) {})) })
}

func TestTheOperatorsFileIsNotTouched(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inBothVersions(t, fileIsNotTouched)
}

func fileIsNotTouched(t *testing.T, n *node) {
	before, err := os.ReadFile(n.config.Config)
	if err != nil {
		t.Fatal(err)
	}
	d := n.driver()
	for _, mode := range []daemon.Mode{daemon.Open, daemon.Absent} {
		n.set(d, daemon.Set{"imap": daemon.Open, "smtp-outbound": mode})
		if n.version == "0.16" { // it always sends
			mode = daemon.Open
		}
		n.modes(d, daemon.Set{"smtp-outbound": mode})
	}
	if after, err := os.ReadFile(n.config.Config); err != nil || string(after) != string(before) {
		t.Fatalf("%v: the file is now:\n%s", err, after)
	}
}

// Stalwart never refuses loopback connections, so the test reads the rules from
// Stalwart.
func TestJMAPAndWebDAVAreSwitchedAtOnePort(t *testing.T) {
	require.Real(t)
	port := loopback.Ports(t, 1)[0]
	for version, host := range map[string]func(*testing.T, daemon.Spec) *node{
		"0.15": func(t *testing.T, spec daemon.Spec) *node { return newNode(t, spec, "") },
		"0.16": func(t *testing.T, spec daemon.Spec) *node {
			return newNode16(t, spec, func(s settings) { s.listener("http", port) })
		},
	} {
		t.Run(version, func(t *testing.T) {
			n := host(t, specOf(t, claim("jmap", port), claim("webdav", port)))
			d := n.driver()
			both := daemon.Set{"jmap": daemon.Open, "webdav": daemon.Open}
			n.set(d, both)
			pid := n.modes(d, both).PID
			for _, want := range []daemon.Set{
				{"jmap": daemon.Open, "webdav": daemon.Closed}, {"jmap": daemon.Open, "webdav": daemon.Absent},
				{"jmap": daemon.Absent, "webdav": daemon.Open}, both, {"jmap": daemon.Absent, "webdav": daemon.Open},
			} {
				n.set(d, want)
				if o := n.modes(d, want); o.PID != pid {
					t.Fatalf("process %d was replaced by %d", pid, o.PID)
				}
			}
			if err := d.Replace(t.Context()); err != nil {
				t.Fatal(err)
			}
			n.modes(d, daemon.Set{"jmap": daemon.Absent, "webdav": daemon.Open})
		})
	}
}

// Two nodes with the same id number would lose each other's messages.
func TestANodeIDBelongsToTheFirstNodeWithIt(t *testing.T) {
	require.Real(t)
	ports := loopback.Ports(t, 2)
	open := daemon.Set{"imap": daemon.Open}
	first := newNode(t, specOf(t, claim("imap", ports[0])), "")
	first.spec.Node = "mail-1"
	second := *first
	second.spec = specOf(t, claim("imap", ports[1]))
	second.spec.Node = "mail-2"
	second.config = proto.CloneOf(first.config)
	second.config.ManagementPort = twoPorts(t)
	second.config.Config = filepath.Join(loopback.Dir(t), "config.toml")
	text, err := os.ReadFile(first.config.Config)
	if err != nil {
		t.Fatal(err)
	}
	write(t, second.config.Config, string(text))

	one := first.driver()
	first.set(one, open)
	first.set(one, daemon.Set{}) // two fakes cannot run with the same number
	two := second.driver()
	for range 2 {
		if err := two.Set(t.Context(), open); err == nil || !strings.Contains(err.Error(), "cluster.node-id 1 in "+second.config.Config+" belongs to node mail-1") {
			t.Fatalf("set: %v", err)
		}
		if o := second.observe(two); o.Running {
			t.Fatalf("it runs: %+v", o)
		}
	}
	write(t, second.config.Config, strings.Replace(string(text), "node-id = 1", "node-id = 2", 1))
	second.set(two, open)
	second.modes(two, open)

	// A wrong number in the config of a running node must not stop its process.
	write(t, second.config.Config, string(text))
	if err := two.Replace(t.Context()); err == nil {
		t.Fatal("the number of another node was accepted")
	}
	second.set(two, open)
	second.modes(two, open)
	first.set(one, open)
	first.modes(one, open)
}

func TestCheckFailsWithoutTheStore(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inBothVersions(t, checkFailsWithoutTheStore)
}

func checkFailsWithoutTheStore(t *testing.T, n *node) {
	d := n.driver()
	all := daemon.Set{"imap": daemon.Open}
	n.set(d, all)
	n.eventually("the check passes", func() error { return d.Check(t.Context()) })
	n.lose(fakestalwart.DatabaseRefuses)
	if err := d.Check(t.Context()); err == nil {
		t.Fatal("the check passes without a store")
	}
	if o := n.observe(d); o.Services["imap"].Mode != daemon.Open {
		t.Fatalf("observed %+v, but Stalwart still greets", o)
	}

	// A new process ends immediately, and the last line of its log has the
	// reason.
	if err := syscall.Kill(int(n.observe(d).PID), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	n.eventually("it ends", func() error {
		if n.observe(d).Running {
			return errors.New("it runs")
		}
		return nil
	})
	refused := d.Set(t.Context(), all) // with 0.16, the preparation of the start fails
	n.eventually("the reason is told", func() error {
		if o := n.observe(d); o.Running || !strings.Contains(fmt.Sprint(o.Detail, refused), "PostgreSQL error") {
			return errors.Join(errors.New(o.Detail), refused)
		}
		return nil
	})
}

func TestAddressesThatCanBeBannedAreReported(t *testing.T) {
	require.Real(t)
	t.Parallel()
	if _, inside := netns.Enter(t); inside { // there, the host has an address beside loopback
		inBothVersions(t, exposedAddressesAreReported)
	}
}

func exposedAddressesAreReported(t *testing.T, n *node) {
	d := n.driver()
	n.set(d, daemon.Set{"imap": daemon.Open})
	n.eventually("it answers", func() error { return d.Check(t.Context()) })
	found, err := d.Bans(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if len(found.Exposed) == 0 {
		t.Fatal("no address is reported")
	}
	for _, fix := range found.Fix {
		line := strings.Replace(fix, "-u admin", "-u 'admin:"+password+"'", 1)
		if out, err := exec.Command("sh", "-c", line).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", fix, err, out)
		}
	}
	if found, err = d.Bans(t.Context()); err != nil || len(found.Exposed)+len(found.Fix) > 0 {
		t.Fatalf("after its own fix: %+v, %v", found, err)
	}
}

func TestWrongConfigsAreRefusedWithTheFix(t *testing.T) {
	require.Real(t)
	port := loopback.Ports(t, 1)[0]
	for name, c := range map[string]struct {
		replace, with string
		names         string
	}{
		"no node id":            {"node-id = 1", "", "cluster.node-id"},
		"a host without domain": {"mail-1.example.test", "mail-1", "server.hostname"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, specOf(t, claim("imap", port)), "")
			text, err := os.ReadFile(n.config.Config)
			if err != nil {
				t.Fatal(err)
			}
			write(t, n.config.Config, strings.Replace(string(text), c.replace, c.with, 1))
			if err := n.driver().Set(t.Context(), daemon.Set{"imap": daemon.Open}); err == nil || !strings.Contains(err.Error(), c.names) {
				t.Fatalf("set: %v", err)
			}
		})
	}
	inBothVersions(t, func(t *testing.T, n *node) {
		if _, err := stalwart.New(specOf(t, claim("gopher", port)), n.config, false); err == nil {
			t.Fatal("a service that Stalwart does not have was accepted")
		}
	})
}
