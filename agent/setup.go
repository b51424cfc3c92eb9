package agent

import (
	"roster/agent/internal/mailserver/stalwart/takeover"
	"roster/internal/setup"
)

func init() {
	host := takeover.Host{OpenFolder: openFolder}
	setup.PlanJoin, setup.PlanGiveBack = host.PlanJoin, host.PlanGiveBack
	setup.NoteProcess = takeover.NoteProcess
}
