package postfix

import (
	"os"
	"path/filepath"
	"testing"

	"roster/agent/mailserver"
	"roster/agent/watch/queue"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
)

func TestThePresetFlushesNoQueueWithADeferredTransport(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	const manager = "qmgr unix n - n 300 1 qmgr"
	for name, c := range map[string]struct {
		main, master string
		flushes      bool
	}{
		"no setting":   {"", manager, true},
		"in main.cf":   {"defer_transports = smtp", manager, false},
		"in master.cf": {"", manager + " -o defer_transports=relay", false},
	} {
		dir := t.TempDir()
		for file, text := range map[string]string{"main.cf": c.main, "master.cf": c.master} {
			if err := os.WriteFile(filepath.Join(dir, file), []byte(text+"\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		s := New(mailserver.Daemon{Config: &filev1.DaemonConfig{Exec: &filev1.ExecConfig{Env: map[string]string{"MAIL_CONFIG": dir}}}})
		if err := s.Queue(queue.Config{Flush: s.flushCommand()}).MayFlush(t.Context()); (err == nil) != c.flushes {
			t.Errorf("%s: %v", name, err)
		}
		if s.Queue(queue.Config{Flush: []string{"postqueue", "-f"}}).MayFlush != nil {
			t.Errorf("%s: the operator's own command may be held back", name)
		}
	}
}
