// Package users runs real Dovecots on shared files, and checks that each user is on one host at a time.
// Clients log in and deliver mail all the time. A watcher looks at the open files of all hosts, and at
// the end the mailboxes are compared with what LMTP has accepted. None of them asks Roster.
//
// A host is a container that systemd boots, or a guest of user-mode Linux that mounts real NFS.
package users

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"roster/integration/rig/cluster"
)

const (
	// bound is the longest time to wait for anything, even on a busy machine.
	bound = 5 * time.Minute
	// mailRoot has the homes of all users, on every host.
	mailRoot = "/shared/mail"
)

func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "console" {
		panic(serveConsole())
	}
	cluster.Main(m)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func since(began time.Time) time.Duration { return time.Since(began).Round(100 * time.Millisecond) }
