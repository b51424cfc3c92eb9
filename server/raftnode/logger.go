package raftnode

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"roster/server/trust/accept"
)

// raftLog writes raft's log messages to slog, at lower levels. Raft logs many routine
// events at info, which are only useful for debugging.
type raftLog struct {
	// Logger is a no-op logger. It supplies the methods that raft does not call.
	hclog.Logger
	logger *slog.Logger
	name   string
	limit  *accept.LogLimiter
}

func newRaftLog(logger *slog.Logger) *raftLog {
	return &raftLog{Logger: hclog.NewNullLogger(), logger: logger, name: "raft", limit: &accept.LogLimiter{Every: repeatInterval}}
}

// levels maps raft's log levels to slog's.
var levels = map[hclog.Level]slog.Level{
	hclog.Trace: slog.LevelDebug - 4,
	hclog.Debug: slog.LevelDebug - 4,
	hclog.Info:  slog.LevelDebug,
	hclog.Warn:  slog.LevelInfo,
	hclog.Error: slog.LevelWarn,
}

func (l *raftLog) Log(level hclog.Level, msg string, args ...any) {
	to := levels[level]
	if routineWarning(msg, args) {
		to = slog.LevelDebug
	}
	if !l.logger.Enabled(context.Background(), to) {
		return
	}
	if subject, often := repeats(msg, args); often && !l.limit.Allow(subject, time.Now()) {
		return
	}
	l.logger.Log(context.Background(), to, l.name+": "+msg, plain(args)...)
}

// routineWarning reports whether a warning of raft is normal for a new member. Such a
// member has an empty log, so it cannot find the previous entry. It also has no member
// records yet, so raft falls back to the addresses in the Raft configuration.
func routineWarning(msg string, args []any) bool {
	switch msg {
	case "unable to get address for server, using fallback address":
		return true
	case "failed to get previous log":
		return slices.ContainsFunc(args, func(arg any) bool {
			err, ok := arg.(error)
			return ok && errors.Is(err, raft.ErrLogNotFound)
		})
	}
	return false
}

// plain converts arguments that hclog would format itself to text: hclog.Format
// values, errors, and Stringers such as states and addresses.
func plain(args []any) []any {
	out := slices.Clone(args)
	for i, arg := range args {
		switch v := arg.(type) {
		case hclog.Format:
			if len(v) > 0 {
				if format, ok := v[0].(string); ok {
					out[i] = fmt.Sprintf(format, v[1:]...)
				}
			}
		case error:
			out[i] = v.Error()
		case fmt.Stringer:
			out[i] = v.String()
		}
	}
	return out
}

func (l *raftLog) Trace(msg string, args ...any) { l.Log(hclog.Trace, msg, args...) }
func (l *raftLog) Debug(msg string, args ...any) { l.Log(hclog.Debug, msg, args...) }
func (l *raftLog) Info(msg string, args ...any)  { l.Log(hclog.Info, msg, args...) }
func (l *raftLog) Warn(msg string, args ...any)  { l.Log(hclog.Warn, msg, args...) }
func (l *raftLog) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }

func (l *raftLog) With(args ...any) hclog.Logger {
	return &raftLog{Logger: l.Logger, logger: l.logger.With(plain(args)...), name: l.name, limit: l.limit}
}

func (l *raftLog) Named(name string) hclog.Logger {
	return &raftLog{Logger: l.Logger, logger: l.logger, name: l.name + "." + name, limit: l.limit}
}

// repeatInterval is the minimum time between two copies of a message in the log. Raft
// repeats some messages for as long as a member is unreachable.
const repeatInterval = 10 * time.Second

// peerKeys lists the arguments in which raft's messages name another member. Raft writes
// such messages many times a second, for example if a member does not answer.
var peerKeys = []any{"peer", "target", "from", "candidate", "server-id"}

// repeated lists the frequent messages of raft that have none of the peerKeys.
var repeated = []string{"Election timeout reached, restarting election", "heartbeat timeout reached, starting election"}

// repeats reports whether raft logs a message often, and returns its rate-limiting key.
func repeats(msg string, args []any) (subject string, often bool) {
	subject, often = msg, slices.Contains(repeated, msg)
	for i := 0; i+1 < len(args); i += 2 {
		if slices.Contains(peerKeys, args[i]) {
			subject, often = subject+fmt.Sprint(" ", args[i+1]), true
		}
	}
	return subject, often
}
