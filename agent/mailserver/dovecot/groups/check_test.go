package groups_test

import (
	"errors"
	"testing"

	"roster/agent/daemon"
	"roster/agent/mailserver"
	"roster/agent/mailserver/dovecot"
	"roster/agent/mailserver/dovecot/groups"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
	filev1 "roster/proto/roster/file/v1"
)

func TestTheDefaultCheckPassesOnANodeThatOwnsNothing(t *testing.T) {
	require.Real(t)
	t.Parallel()
	for i, file := range groups.StartOwningNothing(t) {
		config := &filev1.DaemonConfig{Process: &filev1.ProcessConfig{Argv: []string{"dovecot", "-c", file}}}
		for _, p := range dovecot.New(mailserver.Daemon{Config: config, Spec: daemon.Spec{Dir: t.TempDir()}}).CheckParts() {
			if p.Try == nil {
				continue
			}
			err := p.Try(t.Context(), checkpart.Attempt{Owns: func(string) bool { return false }})
			lacksPlace, hasOnlyStaticDatabases := p.NeedsNoDaemon, i == 1
			mayBeUntried := lacksPlace || hasOnlyStaticDatabases
			if isExcused := mayBeUntried && errors.Is(err, checkpart.ErrNotTried); err != nil && !isExcused {
				t.Errorf("Dovecot %d, %s: %v", i, p.Name, err)
			}
		}
	}
}
