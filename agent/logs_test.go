package agent

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
)

func TestALogIsBoundedWhileItsDaemonKeepsItOpen(t *testing.T) {
	for _, folder := range []string{"mail", "mail/push-1"} {
		synctest.Test(t, func(t *testing.T) {
			a := &Agent{cfg: Config{Dir: t.TempDir()}, log: slog.New(slog.DiscardHandler)}
			runner := command.Runner{Spec: daemon.Spec{Dir: filepath.Join(a.cfg.Dir, "daemons", folder)}}
			made := os.MkdirAll(runner.Spec.Dir, 0o755)
			log, err := runner.OpenLog()
			if err := errors.Join(made, err, log.Truncate(1<<30)); err != nil {
				t.Fatal(err)
			}
			defer log.Close()

			_, _ = log.WriteString("before\n")
			ctx, cancel := context.WithTimeout(t.Context(), 3*rotateEvery)
			defer cancel()
			a.boundLogs(ctx)
			_, _ = log.WriteString("after\n")

			older, _ := os.ReadFile(runner.LogPath() + ".1")
			if !bytes.HasSuffix(older, []byte("before\n")) || len(older) > 8<<20 {
				t.Fatalf("%s: the older log has %d bytes, or lacks the last line", folder, len(older))
			}
			if newer, _ := os.ReadFile(runner.LogPath()); string(newer) != "after\n" {
				t.Errorf("%s: the log has %d bytes", folder, len(newer))
			}
		})
	}
}
