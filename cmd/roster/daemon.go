package main

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/spf13/cobra"

	"roster/cmd/internal/exit"
)

// logFlags has the log settings of the server and the agent.
type logFlags struct {
	level string
	json  bool
}

func (l *logFlags) addTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&l.level, "log-level", "info", "lowest `level` to log: debug, info, warn or error")
	cmd.Flags().BoolVar(&l.json, "log-json", false, "log as JSON")
	offer(cmd, "log-level", "debug", "info", "warn", "error")
}

func (l *logFlags) logger(w io.Writer) (*slog.Logger, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(l.level)); err != nil {
		return nil, exit.Usagef("--log-level %s is none of debug, info, warn, error", l.level)
	}
	options := &slog.HandlerOptions{Level: level}
	if l.json {
		return slog.New(slog.NewJSONHandler(w, options)), nil
	}
	return slog.New(slog.NewTextHandler(w, options)), nil
}

// notifyWhenReady tells systemd that this process is ready, when ready is closed. It does
// nothing outside a unit with Type=notify. The caller must call stop.
func notifyWhenReady(ready <-chan struct{}, logger *slog.Logger) (stop func()) {
	stopped := make(chan struct{})
	var waiting sync.WaitGroup
	waiting.Go(func() {
		select {
		case <-ready:
			if _, err := daemon.SdNotify(true, daemon.SdNotifyReady); err != nil {
				logger.Warn("cannot tell systemd that this process is ready", "error", err)
			}
		case <-stopped:
		}
	})
	return func() { close(stopped); waiting.Wait() }
}

// unitStatus returns a listener that shows the agent's state in `systemctl status`. It needs the address of
// systemd's socket, because notifyWhenReady takes that out of the environment, which daemons inherit.
func unitStatus(socket string) func(state string) {
	var shown string
	return func(state string) {
		if socket == "" || state == shown {
			return
		}
		conn, err := net.Dial("unixgram", socket)
		if err != nil {
			return // the next call tries again
		}
		defer conn.Close()
		_ = conn.SetDeadline(time.Now().Add(50 * time.Millisecond)) // a busy systemd must not delay the session
		if _, err := fmt.Fprint(conn, "STATUS=", strings.ReplaceAll(state, "\n", "; ")); err == nil {
			shown = state
		}
	}
}
