package render

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"roster/proto/atomicfile"
	"roster/proto/readable"
)

// commandWithin is the time limit of a check or a reload.
const commandWithin = time.Minute

// FileWord stands for the new file in Target.Check.
const FileWord = "{file}"

// firstLine begins the configs of the built-in formats.
const firstLine = "# Written by `roster endpoint render`."

// Errors of Install.
var (
	ErrCheck  = errors.New("the new file failed its check, so the old one stays")
	ErrReload = errors.New("the file is installed, but the reload failed")
)

// Target is a file that a program reads. A shell runs its commands. They may be empty.
type Target struct {
	Path string
	// Check tests a new file. The file's path replaces FileWord, or else becomes the last argument.
	Check string
	// Reload makes the program read the file again.
	Reload string
}

// Installed says what Target.Install did.
type Installed struct {
	// Changed is true if it replaced the file, or reloaded.
	Changed bool
	// Copy is the path of the operator's own file, if that was replaced.
	Copy string
}

// Install replaces the file if text differs from it and passes the check. It then reloads. A
// reload that failed is repeated by the next call, also in another process.
func (t Target) Install(ctx context.Context, text []byte) (done Installed, err error) {
	path := t.Path
	if behindLink, err := filepath.EvalSymlinks(path); err == nil {
		path = behindLink
	}
	owed := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".reload")
	if old, err := os.ReadFile(path); err != nil || !bytes.Equal(old, text) {
		if done.Copy, err = t.replace(ctx, path, owed, old, text); err != nil {
			return done, err
		}
		done.Changed = needsReload(old, text)
	}
	if _, err := os.Stat(owed); t.Reload == "" || errors.Is(err, fs.ErrNotExist) {
		return done, nil
	}
	if err := t.reload(ctx); err != nil {
		return done, err
	}
	done.Changed = true
	return done, os.Remove(owed)
}

func (t Target) reload(ctx context.Context) error {
	if err := run(ctx, t.Reload); err != nil {
		return fmt.Errorf("%w: %w", ErrReload, err)
	}
	return nil
}

// needsReload reports whether a new text has anything that the program does not know yet.
func needsReload(old, text []byte) bool {
	return old == nil || !bytes.Equal(withoutMarks(old), withoutMarks(text))
}

// replace checks text and makes it the file. It returns the path of a copy that it made.
func (t Target) replace(ctx context.Context, path, owed string, old, text []byte) (copied string, err error) {
	was, _ := os.Stat(path) // nil is not a file
	mode := fs.FileMode(0o644)
	if was != nil {
		mode = was.Mode().Perm()
	}
	next, err := atomicfile.Begin(path, mode)
	if err != nil {
		return "", fmt.Errorf("write %s: %w", path, err)
	}
	defer func() { _ = next.Cleanup() }()
	if was != nil {
		if owner, ok := was.Sys().(*syscall.Stat_t); ok {
			_ = next.Chown(int(owner.Uid), int(owner.Gid)) // only root may
		}
	}
	if _, err := next.Write(text); err != nil {
		return "", fmt.Errorf("write %s: %w", path, err)
	}
	if err := t.check(ctx, next.Name()); err != nil {
		return "", err
	}
	if len(old) > 0 && bytes.HasPrefix(text, []byte(firstLine)) && !bytes.HasPrefix(old, []byte(firstLine)) {
		if copied, err = keepCopy(path, old); err != nil {
			return "", fmt.Errorf("keep a copy of %s: %w", path, err)
		}
	}
	if t.Reload != "" && needsReload(old, text) {
		err = os.WriteFile(owed, nil, 0o600)
	}
	switch {
	case err != nil:
	case was != nil && isMounted(path):
		err = overwrite(path, text)
	default:
		err = next.CloseAtomicallyReplace()
	}
	if err != nil {
		return copied, fmt.Errorf("write %s: %w", path, err)
	}
	return copied, nil
}

// check runs the operator's check on a new file.
func (t Target) check(ctx context.Context, file string) error {
	check := t.Check
	if check == "" {
		return nil
	}
	if !strings.Contains(check, FileWord) {
		check += " " + FileWord
	}
	quoted := "'" + strings.ReplaceAll(file, "'", `'\''`) + "'"
	check = strings.NewReplacer(`"`+FileWord+`"`, quoted, "'"+FileWord+"'", quoted, FileWord, quoted).Replace(check)
	if err := run(ctx, check); err != nil {
		return fmt.Errorf("%w: %w", ErrCheck, err)
	}
	return nil
}

// keepCopy saves a file that Roster did not write, and returns the copy's path. It replaces no
// earlier copy.
func keepCopy(path string, text []byte) (string, error) {
	for i, name := 2, path+".before-roster"; ; i, name = i+1, fmt.Sprintf("%s.before-roster-%d", path, i) {
		switch earlier, err := os.ReadFile(name); {
		case errors.Is(err, fs.ErrNotExist):
			return name, atomicfile.Write(name, text, 0o600)
		case err != nil, bytes.Equal(earlier, text):
			return name, err
		}
	}
}

// run runs a command of the operator. It does not wait for a daemon that the command starts.
func run(ctx context.Context, command string) error {
	ctx, cancel := context.WithTimeout(ctx, commandWithin)
	defer cancel()
	// A daemon could not write to a pipe after this function has returned.
	output, err := os.CreateTemp("", "roster-render-")
	if err != nil {
		return fmt.Errorf("run %q: %w", command, err)
	}
	defer func() { _, _ = output.Close(), os.Remove(output.Name()) }()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", command)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := cmd.Run(); err != nil {
		text := make([]byte, 4<<10)
		n, _ := output.ReadAt(text, 0)
		return fmt.Errorf("%s: %w\n%s", command, errors.Join(err, ctx.Err()), readable.Text(strings.TrimSpace(string(text[:n]))))
	}
	return nil
}
