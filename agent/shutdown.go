package agent

import (
	"context"
	"strings"

	"roster/agent/host/hosttool"
	"roster/agent/watch"
)

// leave lets the watchers give up what they hold, if the agent ends because its host shuts down.
func (a *Agent) leave(ctx context.Context) {
	var leavers []watch.Leaver
	for _, list := range a.watchers {
		leavers = append(leavers, list.Leavers()...)
	}
	if len(leavers) == 0 || !a.hostShutsDown() {
		return
	}
	for _, w := range leavers {
		w.Leave(ctx)
	}
}

// hostShutsDown reports whether systemd stops the whole host. Without systemd, the agent cannot tell.
func (a *Agent) hostShutsDown() bool {
	if host := a.cfg.Host; host != nil {
		return host.ShutsDown != nil && host.ShutsDown()
	}
	return strings.TrimSpace(hosttool.Output("systemctl", "is-system-running")) == "stopping"
}
