package stalwart_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

// expectStart waits until the warning says whether a start works. Then it stops Stalwart and
// starts it, which must agree.
func (n *node) expectStart(d *stalwart.Driver, when string, works bool) {
	n.Helper()
	n.expectWarning(d, when, !works)
	n.set(d, daemon.Set{})
	if err := d.Set(n.Context(), imapOpen); (err == nil) != works {
		n.Errorf("%s, the start gives %v", when, err)
	}
}

func (n *node) expectWarning(d *stalwart.Driver, when string, want bool) {
	n.Helper()
	n.eventually(when, func() error {
		if o := n.observe(d); warns(o, daemon.WarnCannotStart) != want {
			return fmt.Errorf("the notices are %v", o.Notices)
		}
		return nil
	})
}

func TestAnEditedListenerIsReportedWhileStalwartRuns(t *testing.T) {
	require.Real(t)
	n, _ := imapNode(t, func(s settings) { s.users("boss") })
	d := n.driver()
	n.set(d, imapOpen)
	n.works(d)
	port := n.spec.Endpoints(nil)[0].GetPort()
	imap := fmt.Sprint("roster-imap-", port)
	for _, edit := range []struct {
		listener, key string
		wrong, right  any
	}{
		{imap, "bind", program.Object{"[::]:1": true}, program.Object{fmt.Sprint("[::]:", port): true}},
		{imap, n.server.Name("NetworkListener.implicitTls"), true, false},
		{"roster-management-b", "protocol", "imap", "http"},
	} {
		id, err := n.manage().Find("x:NetworkListener", edit.listener)
		for _, value := range []any{edit.wrong, edit.right} {
			if err == nil {
				err = n.manage().Update("x:NetworkListener", id, program.Object{edit.key: value})
			}
			if err != nil {
				t.Fatal(err)
			}
			n.expectWarning(d, fmt.Sprint(edit.key, " is ", value), fmt.Sprint(value) == fmt.Sprint(edit.wrong))
		}
	}
	n.expectStart(d, "after all repairs", true)
	n.works(d)
	id, _ := n.manage().Find("x:NetworkListener", imap)
	if err := n.manage().Update("x:NetworkListener", id, program.Object{"bind": program.Object{"[::]:1": true}}); err != nil {
		t.Fatal(err)
	}
	n.expectStart(d, "with another port", false)
}

func TestTheHostNameOfAnAdoptedStalwartIsTestedBeforeItsNextStart(t *testing.T) {
	require.Real(t)
	for host, works := range map[string]bool{"mail-1": false, "mail-1.example.test": true} {
		t.Run(host, func(t *testing.T) {
			ports := loopback.Ports(t, 2)
			n := newNode(t, specOf(t, claim("imap", ports[0]), claim("jmap", ports[1])), func(s settings) {
				s.listener("imap", ports[0])
				s.listener("http", ports[1])
			})
			n.config.Hostname = ""
			n.byHand("STALWART_HOSTNAME="+host, "STALWART_RECOVERY_ADMIN=admin:"+password)
			d := n.driver()
			n.eventually("it can be taken over", func() error {
				if o := n.observe(d); !o.Adoptable {
					return fmt.Errorf("observed %+v", o)
				}
				return nil
			})
			n.expectWarning(d, "before the takeover", !works)
			n.set(d, daemon.Set{"imap": daemon.Open, "jmap": daemon.Open})
			n.expectStart(d, "after the takeover", works)
		})
	}
}

func TestTheFilesOfAStoppedStalwartAreTested(t *testing.T) {
	require.Real(t)
	n, _ := imapNode(t, func(settings) {})
	d := n.driver()
	n.expectWarning(d, "at first", false)
	text, _ := os.ReadFile(n.config.Config)
	write(t, n.config.Config, strings.ReplaceAll(string(text), "}", ""))
	n.expectStart(d, "with broken JSON", false)
	write(t, n.config.Config, string(text))
	n.expectWarning(d, "after the repair", false)
}

func TestAMissingProgramIsReportedWhileStalwartRuns(t *testing.T) {
	require.Real(t)
	n, _ := imapNode(t, func(s settings) { s.users("boss") })
	n.config.Program = filepath.Join(loopback.Dir(t), "stalwart")
	if err := os.Symlink(server.Path, n.config.Program); err != nil {
		t.Fatal(err)
	}
	d := n.driver()
	n.set(d, imapOpen)
	n.expectWarning(d, "with the program", false)
	if err := os.Remove(n.config.Program); err != nil {
		t.Fatal(err)
	}
	n.expectWarning(d, "without the program", true)
}
