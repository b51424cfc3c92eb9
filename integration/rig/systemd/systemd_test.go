package systemd

import (
	"testing"

	"roster/integration/rig/netns"
	"roster/integration/rig/require"
)

func TestASystemBootsAgainWithItsFiles(t *testing.T) {
	require.Real(t)
	n, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := Boot(t, n.Host(), map[string]string{"/etc/roster/test": "here"}, "dovecot.service")
	if got := h.Run("cat", "/etc/roster/test"); got != "here" {
		t.Fatal(got)
	}
	h.Run("systemctl", "is-active", "dovecot.service")
	h.Run("touch", "/var/lib/kept")
	h.Run("nft", "add", "table", "inet", "lost")
	h.Reboot()
	h.Run("test", "-e", "/var/lib/kept")
	if got := h.Run("nft", "list", "tables"); got != "" {
		t.Fatal(got)
	}
}
