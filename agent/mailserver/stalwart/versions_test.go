package stalwart_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"roster/agent/daemon"
	"roster/agent/health/check"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/registry"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
)

// onlyFake skips a test that needs a version or a fault that only the fake has.
func onlyFake(t *testing.T) {
	if server.Real() {
		t.Skip("it needs the fake")
	}
}

func (n *node) awaitNotice(d daemon.Driver, code string) *v1.Notice {
	n.Helper()
	var found *v1.Notice
	n.eventually("the driver reports "+code, func() error {
		o := n.observe(d)
		if found = notice(o, code); found == nil {
			return fmt.Errorf("the notices are %v", o.Notices)
		}
		return nil
	})
	return found
}

func TestARunning015IsLeftAlone(t *testing.T) {
	require.Real(t)
	onlyFake(t)
	t.Parallel()
	port := loopback.Ports(t, 1)[0]
	n := newNode(t, specOf(t, claim("imap", port), claim("smtp-outbound")), func(s settings) { s.listener("imap", port) })
	n.server = server.As(t, "0.15.5")
	n.config.Program, n.config.Config = n.server.Path, filepath.Join(loopback.Dir(t), "config.toml")
	write(t, n.config.Config, "[store.postgresql]\ntype = \"postgresql\"\n")
	d := n.open()
	defer func() { _ = d.Close() }()
	if err := d.Set(t.Context(), imapOpen); !errors.Is(err, control.ErrRetired) || !warns(n.observe(d), daemon.WarnCannotStart) {
		t.Errorf("a start gives %v", err)
	}

	pid := n.byHand()
	n.modes(d, imapOpen)
	n.set(d, imapOpen)
	n.must(d.Check(t.Context()))
	n.gives(d, checkpart.StoreWrite, checkpart.ErrNotTried)
	for _, err := range []error{d.Set(t.Context(), daemon.Set{}), d.Set(t.Context(), daemon.Set{"imap": daemon.Closed}), d.Replace(t.Context())} {
		if !errors.Is(err, control.ErrRetired) {
			t.Errorf("a change gives %v", err)
		}
	}
	if o := n.modes(d, imapOpen); int(o.PID) != pid || !accepts(port) || !warns(o, control.WarnOldVersion) || !warns(o, daemon.WarnCannotStart) {
		t.Errorf("observed %+v", o)
	}
}

func TestOnlyAnOldPatchOf016IsNamed(t *testing.T) {
	require.Real(t)
	onlyFake(t)
	t.Parallel()
	for version, isOld := range map[string]bool{program.PinnedBy050: true, program.V016: false, program.V1: false} {
		inVersion(t, version, func(t *testing.T) {
			n, _ := imapNode(t, func(settings) {})
			d := n.driver()
			n.set(d, imapOpen)
			n.works(d)
			if o := n.observe(d); notice(o, control.WarnOldVersion).GetAdvice() != isOld {
				t.Errorf("observed %+v", o)
			}
		})
	}
}

func TestARenamedPropertyIsNamedBeforeAStartNeedsIt(t *testing.T) {
	require.Real(t)
	onlyFake(t)
	t.Parallel()
	n, _ := imapNode(t, func(settings) {})
	n.set(n.driver(), imapOpen)
	defer n.lose(fakestalwart.RenamedListeners)()
	d := n.open()
	defer func() { _ = d.Close() }()
	for _, code := range []string{daemon.WarnCannotStart, control.WarnUnknownAPI} {
		said := protojson.Format(n.awaitNotice(d, code))
		for _, want := range []string{"x:NetworkListener/get", "implicitTls"} {
			if !strings.Contains(said, want) {
				t.Errorf("%s is missing in %s", want, said)
			}
		}
	}
	if err := d.Replace(t.Context()); !errors.Is(err, registry.ErrUnknown) {
		t.Errorf("a replacement gives %v", err)
	}
	n.works(d)
}

func TestALackOfMemoryIsNotALostStore(t *testing.T) {
	require.Real(t)
	onlyFake(t)
	t.Parallel()
	n := nodeWithRedis(t)
	d := n.driver()
	n.set(d, imapOpen)
	n.works(d)
	defer n.lose(fakestalwart.OutOfMemory)()
	if err := d.HealthCheck().Func(t.Context()); !errors.Is(err, admin.ErrBusy) || errors.Is(err, check.ErrUnhealthy) {
		t.Errorf("the check gives %v", err)
	}
	n.gives(d, checkpart.StoreWrite, checkpart.ErrNotTried)
}

func TestContractALoginWithoutWebDAVIsNamed(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inEachSeries(t, func(t *testing.T) {
		n, _ := imapNode(t, func(s settings) {
			s.create("x:Account", program.Object{"@type": "User", "name": "admin", "domainId": s.users(), "roles": program.Object{"@type": "Admin"},
				"permissions": program.Object{"@type": "Merge", "disabledPermissions": program.Object{"davFileMkCol": true}},
				"credentials": program.Object{"0": program.Object{"@type": "Password", "secret": program.CheapHash(password)}}})
			s.update("x:InMemoryStore", program.Object{"@type": "Redis", "url": s.redis})
		})
		d := n.driver()
		n.set(d, imapOpen)
		n.works(d)
		n.awaitNotice(d, control.WarnMemoryUnchecked)
	})
}
