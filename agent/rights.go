package agent

import (
	"context"
	"os/exec"
	"os/user"
	"strings"

	"roster/agent/daemon/systemd"
	v1 "roster/proto/roster/v1"
)

// observer is the system user that runs the installed agent until an operator lets the
// agent act. This user may inspect daemons, but not change them.
const observer = "roster-agent"

// mayOnlyObserve explains to operators why an agent does not act.
const mayOnlyObserve = "the agent runs as the user " + observer + ", which may only observe; docs/mail-servers/README.md says how to let it act"

// runsAsObserver reports whether this process has only the rights to observe.
func runsAsObserver() bool {
	u, err := user.Current()
	return err == nil && u.Username == observer
}

// unitRunsAsObserver reports whether systemd starts the agent as the observer user.
func unitRunsAsObserver(ctx context.Context) bool {
	if !systemd.Booted() {
		return false
	}
	name, err := exec.CommandContext(ctx, "systemctl", "show", "--property=User", "--value", "roster-agent.service").Output()
	return err == nil && strings.TrimSpace(string(name)) == observer
}

// withoutRights returns why the agent cannot apply the held set, or "" if it can.
func (a *Agent) withoutRights() string {
	if a.observer && len(a.cfg.Daemons) > 0 && a.held.Acts() {
		return mayOnlyObserve
	}
	return ""
}

// observes reports whether the config says mode observe. A member's set may
// override that.
func (a *Agent) observes() bool {
	return a.claims.GetMode() == v1.AgentMode_AGENT_MODE_OBSERVE
}
