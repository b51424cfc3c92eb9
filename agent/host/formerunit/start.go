package formerunit

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/google/renameio/v2"

	"roster/agent/host/hosttool"
	"roster/proto/atomicfile"
)

const (
	// copies is the folder of the copies. A boot empties it.
	copies = "/run/systemd/system"
	// copyFile has the settings of a copy. Its name sorts last, so it also overrides drop-ins for all services.
	copyFile = "~roster-copy.conf"
	// pipeLink leads to Process.Pipe while a copy starts, and then to /dev/null. Each command of the copy opens it.
	pipeLink = "pipe"
	// noSuchUnit is the exit code of systemctl for a unit that systemd does not know.
	noSuchUnit = 5
)

var (
	notInNames    = regexp.MustCompile(`[^\w-]`)
	shellVariable = regexp.MustCompile(`^[A-Za-z_]\w*$`)
)

// Process is a script of /bin/sh that a copy of the unit runs.
type Process struct {
	// Name becomes a part of the copy's name.
	Name   string
	Script string
	Args   []string
	// Env overrides the unit's variables. Unset names those of them that the process must not get.
	Env, Unset []string
	// Defaults has values for variables that neither Env nor the unit sets.
	Defaults map[string]string
	// Pipe becomes file descriptor 3. The script must end if that is empty, since `systemctl restart` could
	// run it again. Output gets the standard output and the errors, and must keep its name.
	Pipe, Output *os.File
	// Lasts is true if the process keeps running. A reload of the unit then runs the unit's ExecReload for it.
	Lasts bool
	// Writes is a further folder that the process may change, or "".
	Writes string
}

// AsChild returns the command that runs the script as a child of the agent, for a daemon that had no unit.
func (p Process) AsChild(dir string) *exec.Cmd {
	return &exec.Cmd{
		Path: "/bin/sh", Args: append([]string{"sh", "-c", p.Script, "sh"}, p.Args...), Dir: dir, Env: p.Env,
		Stdout: p.Output, Stderr: p.Output, ExtraFiles: []*os.File{p.Pipe},
	}
}

// Start starts a process in a new copy of the unit, and returns its pid. It needs root. The process is not a
// child of the caller, and outlives it. The copy ends with the process.
func (u *Unit) Start(ctx context.Context, p Process) (pid int, err error) {
	own, err := u.settings()
	if err != nil {
		return 0, err
	}
	removeEndedCopies()
	p = p.withDefaults()
	name := fmt.Sprintf("roster-%s-%s.service", notInNames.ReplaceAllString(p.Name, "_"), strings.ToLower(rand.Text()[:6]))
	folder := filepath.Join(copies, name+".d")
	variables, pipe := filepath.Join(folder, "variables"), filepath.Join(folder, pipeLink)
	output, err := filepath.Abs(p.Output.Name())
	if err != nil {
		return 0, err
	}
	if err := os.Mkdir(folder, 0o700); err != nil { // a unit may have secrets
		return 0, err
	}
	defer func() { _ = renameio.Symlink(os.DevNull, pipe) }() // after a failure, only a reload fails
	files := fmt.Sprintf("EnvironmentFile=%s\nStandardInput=file:%s\nStandardOutput=append:%s\nStandardError=inherit\n",
		variables, pipe, strings.ReplaceAll(output, "%", "%%"))
	if err := errors.Join(
		os.Symlink(fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), p.Pipe.Fd()), pipe),
		atomicfile.Write(variables, []byte(environmentFile(p.Env)), 0o600),
		atomicfile.Write(filepath.Join(folder, copyFile), []byte(own.copied(p, files)), 0o644),
		atomicfile.Write(filepath.Join(copies, name), []byte("# Roster's agent has made this copy of "+u.name+" for one process.\n"), 0o644),
	); err != nil {
		return 0, err
	}
	err = Systemctl(ctx, "start", name)
	// systemd finds a new file by itself, unless it has read the folder in the same tick of the clock.
	if exit, is := errors.AsType[*exec.ExitError](err); is && exit.ExitCode() == noSuchUnit {
		err = errors.Join(Systemctl(ctx, "daemon-reload"), Systemctl(ctx, "start", name))
	}
	if pid, _ = strconv.Atoi(hosttool.Unit(name, "MainPID")["MainPID"]); err == nil && pid != 0 {
		return pid, nil
	}
	// A start that still waits must not open the pipe after the caller has closed it. The stop itself may have to
	// wait for the end of the agent.
	_ = Systemctl(context.WithoutCancel(ctx), "stop", "--no-block", name)
	if ctx.Err() != nil {
		return 0, context.Cause(ctx)
	}
	return 0, fmt.Errorf("systemd has started no process with the settings of %s; `journalctl -u %s` says why", u.name, name)
}

// withDefaults returns a process whose script applies the defaults. systemd would show them to all users,
// or let them override some of the unit's variables.
func (p Process) withDefaults() Process {
	p.Env = slices.Clone(p.Env)
	for key, value := range p.Defaults {
		if shellVariable.MatchString(key) {
			p.Env = append(p.Env, "ROSTER_DEFAULT_"+key+"="+value)
			p.Script = fmt.Sprintf(`export %s="${%[1]s-$ROSTER_DEFAULT_%[1]s}"; unset ROSTER_DEFAULT_%[1]s`, key) + "\n" + p.Script
		}
	}
	return p
}

// IsCopy reports whether Start has made the unit with this name.
func IsCopy(name string) bool {
	_, err := os.Stat(filepath.Join(copies, name+".d", copyFile))
	return err == nil
}

// removeEndedCopies deletes the files of copies whose process has ended. Those of a running copy must stay,
// or the next daemon-reload lifts its limits of memory and processors.
func removeEndedCopies() {
	found, _ := filepath.Glob(filepath.Join(copies, "roster-*.service.d", copyFile)) // the pattern is valid
	for _, file := range found {
		folder := filepath.Dir(file)
		if target, _ := os.Readlink(filepath.Join(folder, pipeLink)); target != os.DevNull {
			continue // it starts
		}
		path := strings.TrimSuffix(folder, ".d")
		if hosttool.Unit(filepath.Base(path), "ActiveState")["ActiveState"] == "inactive" {
			_ = errors.Join(os.Remove(path), os.RemoveAll(folder)) // the next start tries again
		}
	}
}
