package takeover

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"roster/integration/rig/require"
)

// processes returns the pids of all Stalwarts, once status is OK.
func (h *host) processes() []string {
	h.Helper()
	h.settles()
	h.until("! pgrep -f 'sh -c.*stalwart --conf[i]g'") // a helper has such a companion
	return strings.Fields(h.sh("pgrep -x stalwart"))
}

// hasAllExtras waits until a new process has its two senders of push, and in 1.x its indexer. Right after a
// crash or a boot, status may still be that of before.
func (h *host) hasAllExtras() {
	h.Helper()
	count := "4"
	if h.stalwart.Is016() {
		count = "3"
	}
	h.until("[ $(systemctl list-units --no-legend --state=running 'roster-stalwart-*' | grep -vc helper) = " + count + " ]")
}

// confined checks that each Stalwart has these limits, and that a reload of the unit reaches it and ends none.
func (h *host) confined(want string) (pids []string) {
	h.Helper()
	pids = h.processes()
	for _, pid := range pids {
		if diff := cmp.Diff(want, h.limits(pid)); diff != "" {
			h.Errorf("the limits of the unit (-) and of process %s (+):\n%s", pid, diff)
		}
	}
	h.sh("rm -f /var/lib/stalwart/reloaded; systemctl reload stalwart")
	if reloaded := strings.Fields(h.sh("sort -n /var/lib/stalwart/reloaded")); !slices.Equal(reloaded, pids) {
		h.Errorf("the reload has reached %v, and not %v", reloaded, pids)
	}
	if after := h.processes(); !slices.Equal(after, pids) {
		h.Errorf("the reload has left %v of %v", after, pids)
	}
	return pids
}

func TestEachProcessKeepsTheLimitsAndTheReloadOfTheUnit(t *testing.T) {
	require.Long(t)
	h := boot(t, "")
	if h == nil {
		return
	}
	first, session := h.sh(mainPID), h.logIn()
	want := h.limits(first)
	h.takeOver("postgresql-1")
	if pids := h.confined(want); len(pids) < 3 || !slices.Contains(pids, first) {
		t.Errorf("the unit's process is %s, and two should send push, but %v run", first, pids)
	}
	h.must(session.Do("NOOP"))

	h.crash()
	h.hasAllExtras()
	pids := h.confined(want)
	h.sh("systemctl restart roster-agent; systemctl restart stalwart")
	if after := h.confined(want); !slices.Equal(after, pids) {
		t.Errorf("a restart of the agent has left %v of %v", after, pids)
	}

	// For a new port, a second process starts beside the first one.
	old := h.sh(servingPID)
	h.sh(`sed -i -zE 's/( *- host: \S+\n *port: )993(\n *tls: implicit\n)/&\11993\2/' /etc/roster/agent.yaml; systemctl restart roster-agent`)
	h.until("test ! -e /proc/" + old + "; grep -qz ROSTER_INSTANCE=b /proc/$(" + servingPID + ")/environ")
	h.hasAllExtras()
	h.confined(want)

	h.system.Reboot()
	_ = h.logIn().Close()
	h.hasAllExtras()
	h.confined(want)

	h.sh("roster agent give-back --yes")
	_ = h.logIn().Close()
	h.until(`[ "$(pgrep -x stalwart)" = "$(` + mainPID + `)" ]`)
	if diff := cmp.Diff(want, h.limits(h.crash())); diff != "" {
		t.Errorf("the limits before the takeover (-) and after it (+):\n%s", diff)
	}
}

// Release 0.5.0 started its processes as children of the agent, and blocked the unit by a condition.
func TestAProcessOfTheLastReleaseContinuesAndTheNextOneHasTheLimits(t *testing.T) {
	require.Long(t)
	h := boot(t, "")
	if h == nil {
		return
	}
	want := h.limits(h.sh(mainPID))
	h.takeOver("postgresql-1")
	h.sh(`systemctl stop roster-agent; cp /etc/roster/agent.yaml taken-over.yaml; sed -i '/unit: stalwart.service/d' /etc/roster/agent.yaml
		chgrp stalwart /etc/stalwart/config.json
		printf '[Unit]\nConditionPathExists=!` + blockFile + `\n[Service]\nRestart=no\n' >` + blockFile + `
		systemctl daemon-reload; systemctl start roster-agent`)
	child := h.crash()
	if h.limits(child) == want {
		t.Fatal("the child of the agent has the unit's limits")
	}
	h.sh("cp taken-over.yaml /etc/roster/agent.yaml; systemctl restart roster-agent")
	h.until("systemctl is-active stalwart")
	if h.settles(); h.sh(servingPID) != child {
		t.Errorf("process %s was replaced", child)
	}
	h.crash()
	h.hasAllExtras()
	h.confined(want)
}
