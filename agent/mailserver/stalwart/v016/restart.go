package v016

import (
	"slices"

	"roster/agent/mailserver/stalwart/local"
	v1 "roster/proto/roster/v1"
)

// restartCommand returns what an operator types to replace a process.
func (h *Hearing) restartCommand(p local.Process) string {
	const maintenance = "roster maintenance run"
	if !slices.ContainsFunc(h.Spec.Services, func(s *v1.ServiceClaim) bool { return s.GetDriver() == "external" }) {
		return maintenance
	}
	flags := " --nodes " + h.NodeName()
	if !h.switchesTasks(p) {
		flags += " --allow-stop" // it goes on sending when it is drained
	}
	restart := "COMMAND-THAT-RESTARTS-STALWART"
	if engine, id := p.Container(); id != "" {
		restart = engine + " restart " + id
	}
	return maintenance + flags + " -- ssh {node} " + restart
}
