package stalwart_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"roster/agent/daemon"
	"roster/agent/daemon/conformance"
	"roster/agent/mailserver/stalwart"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

func listen(port int) (net.Listener, error) { return net.Listen("tcp", loopback.Address(port)) }

func TestTheDriverKeepsTheContract(t *testing.T) {
	require.Long(t)
	conformance.Run(t, func(t *testing.T, spec daemon.Spec) conformance.Subject {
		n := newNode(t, spec, func(s settings) {
			for _, service := range spec.Services {
				for _, e := range service.GetEndpoints() {
					s.listener(stalwartProtocols[service.GetName()], int(e.GetPort()))
				}
			}
		})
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

// inBothVersions runs a test with a host of each series. The host has IMAP and outbound SMTP.
func inBothVersions(t *testing.T, test func(*testing.T, *node)) {
	inEachSeries(t, func(t *testing.T) {
		test(t, newNode(t, specOf(t, claim("imap", loopback.Ports(t, 1)[0]), claim("smtp-outbound")), func(settings) {}))
	})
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
		n.modes(d, daemon.Set{"smtp-outbound": daemon.Open}) // it is placed on no node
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
	inEachSeries(t, func(t *testing.T) {
		n := newNode(t, specOf(t, claim("jmap", port), claim("webdav", port)), func(s settings) { s.listener("http", port) })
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
	refused := d.Set(t.Context(), all) // the preparation of the start fails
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

func TestAServiceThatStalwartDoesNotHaveIsRefused(t *testing.T) {
	require.Real(t)
	n := newNode(t, specOf(t, claim("gopher", loopback.Ports(t, 1)[0])), func(settings) {})
	if _, err := stalwart.New(n.spec, n.config, false); err == nil {
		t.Fatal("it was accepted")
	}
}
