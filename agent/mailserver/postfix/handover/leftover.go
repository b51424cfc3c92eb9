package handover

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"roster/agent/host/jsonfile"
	"roster/agent/host/procfs"
	"roster/agent/watch/queue"
	"roster/proto/atomicfile"
)

// Postfix's files may still have a transport of this name, and marked lines in main.cf and master.cf.
// An agent of 0.2.0 left them there if it was killed during a move. They stay harmful until they are removed.
const (
	oldTransport  = "roster-move"
	oldBlockBegin = "\n# BEGIN roster queue move: Roster's agent removes these lines when the move ends.\n"
	oldBlockEnd   = "# END roster queue move\n"
)

var setAside = regexp.MustCompile(`(?m)^#roster-move# `)

// leftover is what such an agent has left behind.
type leftover struct{ Postfix }

func (o leftover) journal() string { return filepath.Join(o.Runner.Spec.Dir, "queue-move.json") }
func (o leftover) table() string   { return filepath.Join(o.Conf.Folder(), oldTransport+".regexp") }

func (o leftover) Exists() bool {
	return slices.ContainsFunc([]string{o.journal(), o.table()}, func(path string) bool {
		_, err := os.Stat(path)
		return err == nil
	})
}

// Remove takes the old move back. The caller must repeat it while the leftover exists.
func (o leftover) Remove(ctx context.Context) error {
	if err := o.holdAgain(ctx); err != nil {
		return err
	}
	if changed, err := o.restore(ctx, "main.cf"); changed || err != nil {
		return err
	}
	// At a reload, the master kills the processes of a service that is gone. Under Debian 13's unit it
	// may not, and then waits for them without end.
	if slices.ContainsFunc(procfs.PIDs(), runsOldTransport) {
		return nil
	}
	if _, err := o.restore(ctx, "master.cf"); err != nil {
		return err
	}
	return cmp.Or(jsonfile.Remove(o.table()), jsonfile.Remove(o.journal()))
}

func runsOldTransport(pid int) bool {
	argv, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return strings.Contains(string(argv), "\x00-n\x00"+oldTransport+"\x00")
}

// holdAgain holds the messages whose hold the old move has ended.
func (o leftover) holdAgain(ctx context.Context) error {
	var journal struct {
		// Released has the arrival time of each message by its id.
		Released map[string]int64 `json:"released"`
	}
	if err := jsonfile.Read(o.journal(), &journal); err != nil || len(journal.Released) == 0 {
		return err
	}
	arrivals, err := queue.NotHeld(ctx, o.Runner, []string{"postqueue", "-c", o.Conf.Folder(), "-j"})
	for id, arrival := range arrivals {
		if was, released := journal.Released[id]; err == nil && released && was == arrival {
			_, err = o.Tool(ctx, "postsuper", "-h", id)
		}
	}
	return err
}

// restore removes the marked lines from a file, and reloads a Postfix that runs.
func (o leftover) restore(ctx context.Context, name string) (changed bool, err error) {
	path, err := filepath.EvalSymlinks(filepath.Join(o.Conf.Folder(), name))
	if err != nil {
		return false, err
	}
	was, err := os.ReadFile(path)
	text := withoutOldBlock(string(was))
	if err != nil || text == string(was) {
		return false, err
	}
	var owner syscall.Stat_t
	if err := cmp.Or(syscall.Stat(path, &owner), atomicfile.Write(path, []byte(text), 0o644)); err != nil {
		return false, err
	}
	if err := os.Chown(path, int(owner.Uid), int(owner.Gid)); err != nil {
		return true, err
	}
	if _, stopped := o.Tool(ctx, "postfix", "status"); stopped == nil {
		_, err = o.Tool(ctx, "postfix", "reload")
	}
	return true, err
}

func withoutOldBlock(text string) string {
	text = setAside.ReplaceAllString(text, "")
	before, rest, _ := strings.Cut(text, oldBlockBegin)
	_, after, found := strings.Cut(rest, oldBlockEnd)
	switch {
	case !found:
		return text
	case after != "" && !strings.HasSuffix(before, "\n"):
		return before + "\n" + after // somebody has added lines meanwhile
	}
	return before + after
}
