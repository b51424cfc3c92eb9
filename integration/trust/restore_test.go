package trust

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
)

func TestARestoredClusterOnANewHostKeepsItsAuthority(t *testing.T) {
	require.Long(t)
	t.Parallel()
	c := cluster.New(t, cluster.Options{Validity: time.Hour, Members: 1})
	agent := c.StartAgents(bound, cluster.Builtin(t, "node-1", "eu", "1", "imap"))[0]
	user, passphrase := createUser(t, c, "anna"), []string{"ROSTER_PASSPHRASE=correct horse battery staple"}
	snapshot, recovery := filepath.Join(c.Dir, "snapshot"), filepath.Join(c.Dir, "mail.recovery")
	c.CLI("member", "snapshot", "save", snapshot).OK(t)
	admin := c.Admin()
	shown := slices.DeleteFunc(manual.Read(t, "../..", "docs/operate/members.md").Examples(), func(e manual.Example) bool {
		return !strings.Contains(e.Commands, "mail.recovery")
	})
	cluster.RunWith(t, passphrase, "ca", "export", recovery, "--member", c.Members[0].Address, "--ca", admin.CA, "--cert", admin.Cert, "--key", admin.Key).OK(t)
	c.Members[0].Kill()

	restored := c.NewMember("restored", nil)
	result := cluster.RunWith(t, passphrase, append([]string{"member", "restore", "--from", snapshot, "--recovery-file", recovery}, restored.Place()...)...).OK(t)
	shown[0].Check(t, result.Stdout)
	restored.Start()
	c.Members = []*cluster.Member{restored}
	cluster.Until(t, bound, "a user's older certificate is refused", func() error {
		r := cluster.Run(t, "status", "--member", restored.Address, "--ca", user.CA, "--cert", user.Cert, "--key", user.Key)
		if r.Code == 0 || !strings.Contains(r.Stderr, "revoked") {
			return errors.New(r.String())
		}
		return nil
	})
	// The agent keeps its certificate. It only has to learn the new address.
	config, err := os.ReadFile(agent.Config)
	if err != nil {
		t.Fatal(err)
	}
	c.File(filepath.Base(agent.Config), string(config)+"members: ["+restored.Address+"]\n")
	agent.Signal(syscall.SIGHUP)
	topology := c.File("mail.yaml", "name: mail\npools: [{name: mailbox, services: [imap], count: 1}]\n")
	cluster.Until(t, bound, "the node is back", func() error {
		if r := c.CLI("topology", "apply", "--yes", "-f", topology); r.Code != 0 {
			return errors.New(r.String())
		}
		return nil
	})
	c.Settled(bound, "mail")
}
