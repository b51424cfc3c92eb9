package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	v1 "roster/proto/roster/v1"
)

const (
	// freezeFile is the default name of the freeze file in the agent's data
	// folder.
	freezeFile = "freeze"
	// freezeEvery is how often the agent reads the freeze file and looks for expired
	// freezes. The agent also does both before each change.
	freezeEvery = 500 * time.Millisecond
	// maxFreezeReason limits how many bytes of the file are read.
	maxFreezeReason = 200
)

// refreshFreeze updates which services are frozen. There are three causes: the host's
// freeze file, an unexpired freeze in the set, and missing rights of the agent. Only one
// call runs at a time, so that an older result never replaces a newer one.
func (a *Agent) refreshFreeze() {
	a.freezing.Lock()
	defer a.freezing.Unlock()
	why := cmp.Or(readFreeze(a.cfg.FreezeFile), a.withoutRights())
	a.monitor.PutHost(func(h *v1.Heartbeat) { h.HostFreeze = why })
	over, changed := a.held.UpdateFreezes(why, time.Now())
	for _, f := range over {
		a.log.Info("freeze has ended", "scope", f.GetScope(), "services", f.GetServices())
	}
	switch {
	case !changed:
	case why == "":
		a.log.Info("this host is not frozen any more: the agent acts again")
	default:
		a.log.Warn("this host is frozen: the agent changes nothing", "file", a.cfg.FreezeFile, "reason", why)
	}
}

// watchFreeze calls refreshFreeze regularly until ctx ends.
func (a *Agent) watchFreeze(ctx context.Context) {
	for a.ticks.Wait(ctx, freezeEvery) {
		a.refreshFreeze()
	}
}

// readFreeze returns the reason in the freeze file, or "" if the file does not exist. If
// the file cannot be checked, the host counts as frozen: a disk error must not end a
// freeze while an operator works on the host.
func readFreeze(path string) string {
	unnamed := "freeze file " + path
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return ""
	case err != nil:
		return fmt.Sprintf("%s cannot be looked at (%v)", unnamed, errors.Unwrap(err))
	case !info.Mode().IsRegular():
		return unnamed
	}
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK|unix.O_NOFOLLOW, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	if err != nil {
		return unnamed
	}
	defer func() { _ = f.Close() }()
	text, _ := io.ReadAll(io.LimitReader(f, maxFreezeReason))
	line, _, _ := strings.Cut(string(text), "\n")
	// The reason is sent as protobuf text. Invalid UTF-8 would end the session.
	if line = strings.TrimSpace(strings.ToValidUTF8(line, "")); line == "" {
		return unnamed
	}
	return line
}
