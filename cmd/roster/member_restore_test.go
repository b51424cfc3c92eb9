package main

import (
	"path/filepath"
	"testing"

	"roster/client/identity"
	"roster/integration/rig/loopback"
)

// `roster init` tells operators to set these variables.
func TestARestoreDoesNotUseTheOperatorsCertificateForTheMember(t *testing.T) {
	address, admin, stop := startMember(t)
	t.Setenv("ROSTER_MEMBERS", address)
	t.Setenv("ROSTER_CA", admin.CA)
	t.Setenv("ROSTER_CERT", admin.Cert)
	t.Setenv("ROSTER_KEY", admin.Key)
	t.Setenv("ROSTER_PASSPHRASE", "correct horse battery")
	folder := t.TempDir()
	snapshot, recovery, data := filepath.Join(folder, "snapshot"), filepath.Join(folder, "recovery"), filepath.Join(folder, "data")
	run := func(args ...string) {
		t.Helper()
		if _, err := verb(t, args...); err != nil {
			t.Fatal(err)
		}
	}
	run("ca", "export", recovery, "--timeout", "1m")
	run("member", "snapshot", "save", snapshot, "--timeout", "1m")
	stop()
	run("member", "restore", "--from", snapshot, "--recovery-file", recovery, "--data", data, "--name", "m1",
		"--address", address, "--raft-address", loopback.FreeAddress(t))
	who, err := identity.In(data).Identity()
	if err != nil || who.Role != identity.Member || who.Name != "m1" {
		t.Errorf("the restored member has the certificate of %v: %v", who, err)
	}
}
