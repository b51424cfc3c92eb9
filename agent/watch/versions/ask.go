package versions

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"syscall"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/host/procfs"
	"roster/internal/diagnosis"
)

// Placeholder is the argument of Config.Command that stands for a program file.
const Placeholder = "{program}"

// askWithin limits the command. The daemon's worker waits for it.
const askWithin = 5 * time.Second

var versionPattern = regexp.MustCompile(`\d+(\.\d+)+[\w.+~-]*`)

func (w *Watch) takesProgram() bool { return slices.Contains(w.c.Command, Placeholder) }

// ask runs the command for a program. link is true if program is the link to the executable of a
// process. of is stored in the answer.
func (w *Watch) ask(ctx context.Context, program string, link bool, of string) answer {
	a := answer{of: of, at: time.Now()}
	switch {
	case len(w.c.Command) == 0:
		a.err = diagnosis.Errorf("nothing tells its version; fix: give the daemon a command `version` in the agent's config")
	case program == "" && w.takesProgram():
		a.err = diagnosis.Errorf("its program is not on this host; fix: give the daemon a command `version` without " + Placeholder)
	default:
		output, err := w.run(ctx, program, link)
		if a.version = versionPattern.FindString(output); err == nil && a.version == "" {
			err = errors.New("it printed no version")
		}
		if err != nil {
			a.version, a.err = "", diagnosis.Errorf("the command `version` failed (%w): %s; fix: correct it in the agent's config", err, command.LastLine([]byte(output)))
		}
	}
	if ctx.Err() != nil {
		a.at = time.Time{} // the next look asks again
	}
	return a
}

func (w *Watch) run(ctx context.Context, program string, link bool) (string, error) {
	runner, argv := w.c.Runner, slices.Clone(w.c.Command)
	runner.Within = askWithin
	if !w.takesProgram() {
		return runner.Output(ctx, argv)
	}
	file, err := os.Open(program)
	if err != nil {
		return "", err
	}
	defer file.Close()
	var is syscall.Stat_t
	if err := syscall.Stat(program, &is); err != nil {
		return "", err
	}
	if link {
		program = "/proc/self/fd/3" // only root may follow the link
	}
	for i := range argv {
		if argv[i] == Placeholder {
			argv[i] = program
		}
	}
	return runner.OutputOf(ctx, argv, func(cmd *exec.Cmd) {
		cmd.Dir, cmd.ExtraFiles = "/", []*os.File{file}
		// A user who can replace the program must not gain the agent's rights.
		if os.Geteuid() == 0 && is.Uid != 0 {
			cmd.SysProcAttr.Credential = &syscall.Credential{Uid: is.Uid, Gid: is.Gid}
		}
		if w.c.RunAs != nil {
			w.c.RunAs(cmd)
		}
	})
}

// Of returns the version of the program that a process runs, or of Config.Program if p is zero. It keeps no
// record. The result is "" if the version is unknown, such as for a program in a container.
func Of(ctx context.Context, c Config, p procfs.ID) string {
	w := Watch{c: c}
	switch {
	case p.PID == 0:
		return w.ask(ctx, lookPath(c.Program), false, "").version
	case contained(p, p.Program()):
		return ""
	}
	return w.ask(ctx, exeLink(p), true, "").version
}
