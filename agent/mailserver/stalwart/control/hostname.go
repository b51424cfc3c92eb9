package control

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"roster/agent/mailserver/stalwart/local"
)

const (
	roleVariable = "STALWART_ROLE"
	hostVariable = "STALWART_HOSTNAME"
)

// hostname returns the full name of this host.
func (ctl *Control) hostname() (string, error) { return ctl.hostnameWith(ctl.Variables()) }

func (ctl *Control) hostnameWith(variables map[string]string) (host string, err error) {
	if host = cmp.Or(ctl.Config.GetHostname(), variables[hostVariable]); host == "" {
		if host, err = os.Hostname(); err != nil {
			return "", err
		}
		return host, local.CheckFQDN(host, "this host's name, the default of `stalwart.hostname` in this agent's config,")
	}
	return host, local.CheckFQDN(host, "`stalwart.hostname` in this agent's config")
}

// secondHostname returns the host name of instance b. Stalwart assigns node ids by host
// name, so both instances need different ones.
func secondHostname(host string) string { return "b." + host }

// hostnameOf returns the name under which a process leases its node id and applies rules.
func hostnameOf(p local.Process) string {
	system, _ := os.Hostname()
	own, _ := os.Readlink("/proc/self/ns/uts")
	if its, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/uts", p.PID)); err == nil && its != own {
		system = cmp.Or(p.Environment("HOSTNAME"), system) // container engines set it
	}
	return cmp.Or(p.Environment(hostVariable), strings.ToLower(system))
}
