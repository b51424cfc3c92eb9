package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"roster/agent/daemon/systemd"
	"roster/cmd/internal/exit"
	"roster/proto/pause"
)

// unitFolder is where Roster's packages install their units.
const unitFolder = "/usr/lib/systemd/system"

// hasUnit reports whether systemd runs, and has a unit of Roster's package.
func hasUnit(name string) bool {
	_, err := os.Stat(filepath.Join(unitFolder, name+".service"))
	return err == nil && systemd.Booted()
}

// packagedUnit is the name of a unit of Roster's package.
type packagedUnit string

const (
	memberUnit packagedUnit = "roster-server"
	agentUnit  packagedUnit = "roster-agent"
	gateUnit   packagedUnit = "roster-gate"
)

// checkHost returns an error unless this process can start the unit. otherwise says what works without it.
func (u packagedUnit) checkHost(ctx context.Context, otherwise string) error {
	if !hasUnit(string(u)) || os.Geteuid() != 0 {
		return fmt.Errorf("this command needs root, systemd and Roster's package\n  fix: install the package and run it as root, or %s", otherwise)
	}
	if u.property(ctx, "LoadState") == "masked" {
		return fmt.Errorf("the unit %s is masked\n  fix: run `systemctl unmask %[1]s`, or %s", u, otherwise)
	}
	return nil
}

// property returns a property of the unit, or "" if systemd does not answer.
func (u packagedUnit) property(ctx context.Context, name string) string {
	out, _ := exec.CommandContext(ctx, "systemctl", "show", "--value", "--property", name, string(u)).Output()
	return strings.TrimSpace(string(out))
}

// systemctl runs a command for the unit. Its error has what the unit's program logged meanwhile.
func (u packagedUnit) systemctl(ctx context.Context, args ...string) error {
	began := time.Now()
	out, err := exec.CommandContext(ctx, "systemctl", append(args, string(u))...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("systemctl %s: %w: %s%s", args[0], err, strings.TrimSpace(string(out)), u.logSince(ctx, began))
	}
	return nil
}

// logSince returns the last lines that the unit's program has logged, for the end of an error.
func (u packagedUnit) logSince(ctx context.Context, since time.Time) string {
	out, _ := exec.CommandContext(ctx, "journalctl", "--quiet", "--output=cat", "--lines=8",
		"--unit", string(u), fmt.Sprint("--since=@", since.Unix())).Output()
	text := fmt.Sprintf("\n  see `journalctl -u %s`", u)
	for line := range strings.Lines(string(out)) {
		text += "\n    " + strings.TrimSpace(line)
	}
	return text
}

const (
	// worksWithin is how long --start waits, unless --timeout is given.
	worksWithin = 2 * time.Minute
	// progressEvery is the shortest time between two lines that say why it still waits.
	progressEvery = 3 * time.Second
)

// await waits until works returns nil. It shows why it waits, and ends early if the unit's program ends.
func (u packagedUnit) await(ctx context.Context, sh *shell, works func(context.Context) error) error {
	limited, cancel := sh.connect.Long(ctx, worksWithin)
	defer cancel()
	began := time.Now()
	cause, shown, shownAt := "it has not answered", "", began
	for {
		err := works(limited)
		if err == nil {
			return nil
		}
		if limited.Err() == nil {
			cause = exit.Sentence(err)
		}
		if u.property(ctx, "MainPID") == "0" {
			return fmt.Errorf("%s has ended%s", u, u.logSince(ctx, began))
		}
		if cause != shown && time.Since(shownAt) >= progressEvery {
			sh.printProse("Still waiting: %s", cause)
			shown, shownAt = cause, time.Now()
		}
		if !pause.For(limited, 250*time.Millisecond) {
			return errors.Join(ctx.Err(), fmt.Errorf("%s runs, but does not work yet: %s", u, cause))
		}
	}
}
