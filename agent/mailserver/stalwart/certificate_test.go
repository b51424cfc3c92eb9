package stalwart_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/registry"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/integration/rig/testcert"
)

// certificate creates a certificate with valid files in a folder.
func (s settings) certificate(dir string) (id string) {
	certificate, key := testcert.New(testcert.Month).Write(dir)
	return s.create("x:Certificate", program.Object{
		"certificate": program.Object{"@type": "File", "filePath": certificate}, "privateKey": program.Object{"@type": "File", "filePath": key},
	})
}

func expire(dir string) { testcert.New(-time.Hour).Write(dir) }

func (n *node) hasCertificates(want ...string) {
	n.Helper()
	if ids, err := n.manage().List("x:Certificate"); err != nil || !slices.Equal(ids, want) {
		n.Errorf("the certificates are %v, %v; want %v", ids, err, want)
	}
}

func (n *node) defaultCertificate() string {
	n.Helper()
	client := registry.Client{Client: admin.WithSecret(n.manage().Base, "admin", password)}
	system, err := client.Singleton(n.Context(), registry.System)
	n.must(err)
	return system.Text("defaultCertificateId")
}

// step calls Set if the driver asks for that, as an agent does.
func (n *node) step(d daemon.Driver, want daemon.Set) daemon.Observation {
	n.Helper()
	o := n.observe(d)
	if o.Unfinished {
		n.set(d, want)
	}
	return o
}

// stepsUntil does steps until a condition holds, or until the time is over.
func (n *node) stepsUntil(d daemon.Driver, want daemon.Set, within time.Duration, holds func(daemon.Observation) bool) bool {
	return await.Holds(within, 20*time.Millisecond, func() error {
		if !holds(n.step(d, want)) {
			return errors.New("not yet")
		}
		return nil
	}) == nil
}

func (n *node) hasDefault(daemon.Observation) bool { return n.defaultCertificate() != "" }

func TestContractAStartOf016DeletesExpiredCertificatesExceptTheDefault(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inEachSeries(t, func(t *testing.T) {
		var usual, other string
		dirs := []string{loopback.Dir(t), loopback.Dir(t)}
		n, _ := imapNode(t, func(s settings) {
			s.users("ann")
			usual, other = s.certificate(dirs[0]), s.certificate(dirs[1])
			s.update("x:SystemSettings", program.Object{"defaultCertificateId": usual})
		})
		expire(dirs[0])
		expire(dirs[1])
		// Prepare uses the recovery mode, as a helper does.
		n.must(n.server.Prepare(n.config.Config, password, []string{"FAKE_STORE=" + n.store, "FAKE_ADDRESS=" + loopback.Host}, func(s program.Settings) error {
			ids, err := s.List("x:Certificate")
			if !slices.Contains(ids, usual) || slices.Contains(ids, other) == (versionOf(t) == program.V016) {
				t.Errorf("the certificates are %v; the default was %s, and the other one %s", ids, usual, other)
			}
			return err
		}))
	})
}

func TestASpareWithAnExpiredFileServesAndKeepsTheCertificate(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inVersion(t, program.V016, func(t *testing.T) {
		var id string
		dir := loopback.Dir(t)
		n, _ := imapNode(t, func(s settings) { s.users("ann"); id = s.certificate(dir) })
		first := n.driver()
		n.set(first, imapOpen)
		n.works(first)
		pid := n.observe(first).PID
		if !n.stepsUntil(first, imapOpen, patience, n.hasDefault) {
			t.Error("the certificate has not become the default while the node served")
		}
		if o := n.observe(first); o.PID != pid || o.Unfinished {
			t.Errorf("process %d served, and then: %+v", pid, o)
		}
		n.set(first, daemon.Set{})

		// The spare has never run, so its agent knows none of the settings.
		expire(dir)
		spare := *n
		spare.spec, spare.config = specOf(t, n.spec.Services...), proto.CloneOf(n.config)
		spare.spec.Node, spare.config.Hostname = "mail-2", "mail-2.example.test"
		second := spare.driver()
		spare.set(second, imapOpen)
		spare.modes(second, imapOpen)
		spare.works(second)
		spare.hasCertificates(id)
	})
}

func TestAContainerWithAnExpiredFileKeepsTheCertificate(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inVersion(t, program.V016, func(t *testing.T) {
		var id string
		dir := loopback.Dir(t)
		c := newContainer(t, func(s settings) { s.users("ann"); id = s.certificate(dir) })
		c.start(newAtEachStart)
		d := c.agent()
		c.set(d, onlySubmission)
		c.stepsUntil(d, onlySubmission, patience, c.hasDefault)
		c.kill()
		expire(dir)
		c.start(newAtEachStart)
		c.hasCertificates(id)
	})
}

func TestTheAgentChoosesNoDefaultAmongCertificates(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n, _ := imapNode(t, func(s settings) { s.users("ann"); s.certificate(loopback.Dir(t)); s.certificate(loopback.Dir(t)) })
	d := n.driver()
	n.set(d, imapOpen)
	n.works(d)
	if n.stepsUntil(d, imapOpen, time.Second, n.hasDefault) {
		t.Error("the agent has chosen a default")
	}
}

func TestARefusedDefaultCertificateIsReportedAndFailsNoService(t *testing.T) {
	require.Real(t)
	onlyFake(t)
	t.Parallel()
	n, _ := imapNode(t, func(s settings) {
		s.users("boss")
		s.certificate(loopback.Dir(t))
		boss, err := s.Find("x:Account", "boss")
		denied := program.Object{"@type": "Merge", "disabledPermissions": program.Object{"sysSystemSettingsUpdate": true}}
		if err = errors.Join(err, s.Update("x:Account", boss, program.Object{"permissions": denied})); err != nil {
			t.Fatal(err)
		}
	})
	n.config.Admin = "boss"
	d := n.driver()
	n.set(d, imapOpen)
	n.works(d)
	if !n.stepsUntil(d, imapOpen, patience, func(o daemon.Observation) bool { return warns(o, control.WarnNoDefaultCertificate) }) {
		t.Fatal("the refusal is not reported")
	}
	if n.stepsUntil(d, imapOpen, time.Second, func(o daemon.Observation) bool { return o.Unfinished }) {
		t.Error("the driver tries again at once")
	}
	n.modes(d, imapOpen)
}
