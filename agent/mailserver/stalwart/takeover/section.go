package takeover

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strings"

	"roster/agent/config"
	"roster/agent/host/hosttool"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/discover"
	"roster/agent/mailserver/stalwart"
	filev1 "roster/proto/roster/file/v1"
)

// sectionFor returns the section with which the agent starts a process like the one that the unit of d runs.
func sectionFor(process procfs.ID, d *filev1.DaemonConfig) (section *filev1.StalwartConfig, notes []string, err error) {
	if process.PID == 0 {
		return nil, nil, errors.New("the process of Stalwart was not found\n  fix: start its unit, and run this command as root")
	}
	unit := strings.TrimSuffix(d.GetSystemd().GetUnit(), ".service") + ".service"
	if d.GetSystemd().GetOtherUnit() != "" {
		return nil, nil, errors.New("the agent can take Stalwart over from only one unit\n  fix: leave out --take-over, or remove `other_unit` from its config")
	}
	if section, err = stalwart.ToStart(discover.Process{ID: process}); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", unit, err)
	}
	section.Admin, section.PasswordFile, section.Unit = d.GetStalwart().GetAdmin(), d.GetStalwart().GetPasswordFile(), unit
	section.Program = asStarted(process)
	if _, err := user.Lookup(section.GetUser()); err != nil { // systemd makes a dynamic user at each start
		section.User, section.Group = "", ""
	}
	if err := config.CheckProgram(section.GetProgram()); err != nil {
		return nil, nil, err
	}
	notes = []string{
		fmt.Sprintf("Stalwart does not restart now. %s restarts it until the node is activated. Then the agent runs `%s --config %s` "+
			"in copies of that unit.", unit, section.GetProgram(), section.GetConfig()),
		"Those processes get the unit's user, environment and limits. `roster agent give-back` undoes the takeover.",
	}
	if process.Environment("STALWART_ROLE") != "" {
		notes = append(notes, "They get a role of their own instead of your STALWART_ROLE, and open all listeners.")
	}
	return section, notes, nil
}

// asStarted returns the program of a process. If that was started through a link, it returns the link,
// since an upgrade changes its target.
func asStarted(process procfs.ID) string {
	words, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", process.PID)) // without them, the target is used
	first, _, _ := strings.Cut(string(words), "\x00")
	if target, _ := filepath.EvalSymlinks(first); filepath.IsAbs(first) && target == process.Program() {
		return first
	}
	return process.Program()
}

// completeHostname writes the host's full name into a section, if Stalwart would otherwise get a short one.
func completeHostname(section *filev1.StalwartConfig) error {
	system, _ := os.Hostname()
	if strings.Contains(cmp.Or(section.GetHostname(), system), ".") {
		return nil
	}
	full := strings.TrimSpace(hosttool.Output("hostname", "--fqdn"))
	if !strings.Contains(full, ".") {
		return fmt.Errorf("this host has no full name, and other servers refuse mail from %q\n"+
			"  fix: write one such as %[1]s.example.org before the short name in /etc/hosts, so that `hostname --fqdn` prints it", system)
	}
	section.Hostname = full
	return nil
}
