package gate

import (
	"bytes"
	"os"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

// Restored is the code of the warning that the table was lost or changed, and is restored.
const Restored = "GATE_RESTORED"

// reportRestoredFor is how long that warning lasts.
const reportRestoredFor = 5 * time.Minute

// notices returns a warning if the table was restored lately.
func (t *Table) notices() []daemon.Notice {
	at := t.restored.Load()
	if at == nil || time.Since(*at) > reportRestoredFor {
		return nil
	}
	return []daemon.Notice{{Notice: &v1.Notice{
		Code: Restored, HappenTime: timestamppb.New(*at),
		Text: "the rules of the gate were lost, so closed ports were open until the agent restored them; " +
			"fix: remove `flush ruleset` from the firewall's config, and enable roster-gate.service for reboots",
	}}}
}

// isLost reports whether the table differs from its file, and the file closes something.
func (t *Table) isLost(have closedAddresses) bool {
	saved, err := os.ReadFile(t.file)
	return err == nil && !t.unsaved && !bytes.Equal(saved, have.rules(t.name)) && !bytes.Equal(saved, closedAddresses{}.rules(t.name))
}
