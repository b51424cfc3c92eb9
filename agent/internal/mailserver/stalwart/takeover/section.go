package takeover

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"roster/agent/daemon/procfs"
	"roster/agent/internal/config"
	"roster/agent/internal/host/hosttool"
	"roster/agent/internal/mailserver/discover"
	"roster/agent/internal/mailserver/stalwart"
	filev1 "roster/proto/roster/file/v1"
)

// onlyUnderSystemd are the settings of a unit that give its process a user or files that a process
// of the agent would lack.
var onlyUnderSystemd = []string{"DynamicUser", "RootDirectory", "RootImage", "RuntimeDirectory", "BindPaths", "BindReadOnlyPaths"}

// sectionFor returns the section with which the agent starts a process like the one that the unit of d runs.
func sectionFor(process procfs.ID, d *filev1.DaemonConfig) (section *filev1.StalwartConfig, notes []string, err error) {
	if process.PID == 0 {
		return nil, nil, errors.New("the process of Stalwart was not found\n  fix: start its unit, and run this command as root")
	}
	unit := strings.TrimSuffix(d.GetSystemd().GetUnit(), ".service") + ".service"
	if setting := needsSystemd(process, d); setting != "" {
		return nil, nil, fmt.Errorf("%s uses %s, so only systemd can start this Stalwart\n  fix: leave out --take-over, or remove that setting", unit, setting)
	}
	if section, err = stalwart.ToStart(discover.Process{ID: process}); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", unit, err)
	}
	section.Admin, section.PasswordFile, section.Unit = d.GetStalwart().GetAdmin(), d.GetStalwart().GetPasswordFile(), unit
	section.Program = asStarted(process)
	if err := config.CheckProgram(section.GetProgram()); err != nil {
		return nil, nil, err
	}
	notes = []string{
		fmt.Sprintf("Stalwart does not restart now. %s restarts it until the node is activated. Then the agent blocks that unit, "+
			"and runs `%s --config %s` as %s.", unit, section.GetProgram(), section.GetConfig(), cmp.Or(section.GetUser(), "root")),
		"Those processes get today's environment, but no other setting of the unit. `roster agent give-back` undoes the takeover.",
	}
	if process.Environment("STALWART_ROLE") != "" {
		notes = append(notes, "They get a role of their own instead of your STALWART_ROLE, and open all listeners.")
	}
	if hasFurtherGroups(process) {
		notes = append(notes, "They get no group from the unit's SupplementaryGroups. Check that they can still read the certificate's key.")
	}
	return section, notes, nil
}

// needsSystemd returns a setting without which the process would not work, or "".
func needsSystemd(process procfs.ID, d *filev1.DaemonConfig) string {
	if d.GetSystemd().GetOtherUnit() != "" {
		return "`other_unit`"
	}
	if process.Environment("CREDENTIALS_DIRECTORY") != "" {
		return "credentials"
	}
	values := hosttool.Unit(d.GetSystemd().GetUnit(), onlyUnderSystemd...)
	for _, name := range onlyUnderSystemd {
		if values[name] != "" && values[name] != "no" {
			return name
		}
	}
	return ""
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

func hasFurtherGroups(process procfs.ID) bool {
	_, gid := discover.Process{ID: process}.Owner()
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", process.PID)) // it only causes a note
	for line := range strings.Lines(string(status)) {
		if groups, is := strings.CutPrefix(line, "Groups:"); is {
			return slices.ContainsFunc(strings.Fields(groups), func(group string) bool { return group != fmt.Sprint(gid) })
		}
	}
	return false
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
