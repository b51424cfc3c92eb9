package stalwart

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/host/formerunit"
	"roster/agent/host/hosttool"
	"roster/agent/mailserver/discover"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
	filev1 "roster/proto/roster/file/v1"
)

// installersUnit is the unit that Stalwart's installer writes.
const installersUnit = "stalwart.service"

// Installed returns what the agent needs to start a Stalwart that has its installer's unit, and serves no
// mail. It returns nil if the host has no such Stalwart.
func Installed() *filev1.StalwartConfig {
	program, config := commandOf(installersUnit)
	pid, _ := strconv.ParseInt(hosttool.Unit(installersUnit, "MainPID")["MainPID"], 10, 64) // without systemd, program is empty
	if p := local.FindProcess(pid); program == "" || p.PID != 0 && !isInSetup(discover.Process{ID: p.ID}) {
		return nil
	}
	return &filev1.StalwartConfig{Program: program, Config: config, Unit: installersUnit}
}

// commandOf returns the program and the config of a unit. Both are empty unless it runs just Stalwart.
func commandOf(unit string) (program, config string) {
	words := strings.Fields(strings.Replace(strings.Join(formerunit.Named(unit).Command(), " "), "--config=", "--config ", 1))
	if len(words) != 3 || !filepath.IsAbs(words[0]) || !slices.Contains([]string{"--config", "-c"}, words[1]) || !filepath.IsAbs(words[2]) {
		return "", ""
	}
	return words[0], words[2]
}

// isInSetup reports whether a process serves only the page for Stalwart's setup. Stalwart does that if it starts
// without its config, and goes on after the setup has written that file.
func isInSetup(p discover.Process) bool {
	port := cmp.Or(p.Environment("STALWART_RECOVERY_MODE_PORT"), "8080")
	listening, err := sockets.All(sockets.Listening)
	isOtherPort := func(s sockets.Socket) bool {
		return strconv.Itoa(int(s.Port)) != port && sockets.Held(p.PID, []sockets.Socket{s})
	}
	config := p.Flag("--config", "-c")
	if err != nil || !filepath.IsAbs(config) || slices.ContainsFunc(listening, isOtherPort) {
		return false
	}
	// A copy may keep the time of the last change, but not that of the inode.
	var file unix.Stat_t
	err = unix.Stat(filepath.Join("/proc", strconv.Itoa(p.PID), "root", config), &file)
	return errors.Is(err, fs.ErrNotExist) || err == nil && time.Since(time.Unix(file.Ctim.Unix())) < p.Age()
}

// WhileStopped lets a command change the settings of a Stalwart that does not run, through a helper. It ignores
// spec.Dir, and leaves nothing on the host.
func WhileStopped(ctx context.Context, spec daemon.Spec, c *filev1.StalwartConfig, do func(*control.Control, context.Context) error) error {
	return withoutFolder(spec, c, func(d *Driver) error {
		if err := cmp.Or(d.startFault(ctx, local.Process{}), d.portFault(local.Process{})); err != nil {
			return err
		}
		return do(d.control, ctx)
	})
}

// Runs reports whether a Stalwart runs that can serve these services.
func Runs(spec daemon.Spec, c *filev1.StalwartConfig) bool {
	return unopened(c, spec.Services).FindForeign(0).PID != 0
}
