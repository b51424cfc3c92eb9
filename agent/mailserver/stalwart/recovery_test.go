package stalwart_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/control"
	"roster/integration/rig/require"
)

func TestWithoutTheKeyNoRecoveryAdministratorIsTurnedOn(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n, _ := imapNode(t, func(settings) {}) // without a domain, there can be no account
	n.config.AllowRecoveryAdmin = false
	d := n.driver()
	if err := d.Set(t.Context(), imapOpen); !errors.Is(err, control.ErrNoAccount) {
		t.Errorf("the start: %v", err)
	}
	if n.observe(d).Running {
		t.Error("Stalwart runs")
	}
}

func TestASpareOfAnOlderAgentStartsWithoutAnAccount(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n, _ := imapNode(t, func(settings) {})
	n.config.AllowRecoveryAdmin, n.spec.Known = false, true
	d := n.driver()
	n.set(d, imapOpen)
	if n.works(d); !warns(n.observe(d), control.WarnRecoveryAdmin) {
		t.Errorf("nothing warns: %+v", n.observe(d))
	}
}

func TestANodeOfAnOlderAgentStartsWithItsRecoveryAdministratorUntilItHasAnAccount(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n, web := imapNode(t, func(settings) {})
	d := n.driver()
	n.set(d, imapOpen)
	n.works(d)
	// 0.5.0 had neither the key nor this record. Its agent has left the version of the stopped process.
	n.config.AllowRecoveryAdmin = false
	if err := os.Remove(filepath.Join(n.spec.Dir, control.LoginFile)); err != nil {
		t.Fatal(err)
	}
	n.set(d, daemon.Set{})
	write(t, filepath.Join(n.spec.Dir, "version.json"), "{}")
	d = n.driver()
	restart := func() {
		n.set(d, daemon.Set{})
		n.set(d, imapOpen)
		n.works(d)
	}
	if restart(); !warns(n.observe(d), control.WarnRecoveryAdmin) {
		t.Errorf("nothing warns: %+v", n.observe(d))
	}
	n.manage().users("ann")
	if restart(); status(web, "admin") == http.StatusOK || warns(n.observe(d), control.WarnRecoveryAdmin) {
		t.Errorf("the recovery administrator is still there: %+v", n.observe(d))
	}
}
