package main

import (
	"fmt"
	"io"
	"log/slog"

	"github.com/spf13/cobra"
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
		return nil, fmt.Errorf("--log-level %s is none of debug, info, warn, error", l.level)
	}
	options := &slog.HandlerOptions{Level: level}
	if l.json {
		return slog.New(slog.NewJSONHandler(w, options)), nil
	}
	return slog.New(slog.NewTextHandler(w, options)), nil
}
