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

	"github.com/google/renameio/v2"

	"roster/proto/readable"
)

// commandWithin is the time limit of a check or a reload.
const commandWithin = time.Minute

// FileWord stands for the new file in Target.Check.
const FileWord = "{file}"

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

// Install replaces the file if text differs from it and passes the check. It then reloads, and
// reports whether it did either. A reload that failed is repeated by the next call, also in
// another process.
func (t Target) Install(ctx context.Context, text []byte) (changed bool, err error) {
	path := t.Path
	if behindLink, err := filepath.EvalSymlinks(path); err == nil {
		path = behindLink
	}
	owed := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".reload")
	if old, err := os.ReadFile(path); err != nil || !bytes.Equal(old, text) {
		if err := t.replace(ctx, path, owed, text); err != nil {
			return false, err
		}
		changed = true
	}
	if _, err := os.Stat(owed); t.Reload == "" || errors.Is(err, fs.ErrNotExist) {
		return changed, nil
	}
	if err := run(ctx, t.Reload); err != nil {
		return changed, fmt.Errorf("%w: %w", ErrReload, err)
	}
	return true, os.Remove(owed)
}

func (t Target) replace(ctx context.Context, path, owed string, text []byte) error {
	next, err := renameio.NewPendingFile(path, renameio.WithTempDir(filepath.Dir(path)), renameio.WithStaticPermissions(0o644), renameio.WithExistingPermissions())
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	defer func() { _ = next.Cleanup() }()
	if old, err := os.Stat(path); err == nil {
		if owner, ok := old.Sys().(*syscall.Stat_t); ok {
			_ = next.Chown(int(owner.Uid), int(owner.Gid)) // only root may
		}
	}
	if _, err := next.Write(text); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	if check := t.Check; check != "" {
		if !strings.Contains(check, FileWord) {
			check += " " + FileWord
		}
		quoted := "'" + strings.ReplaceAll(next.Name(), "'", `'\''`) + "'"
		check = strings.NewReplacer(`"`+FileWord+`"`, quoted, "'"+FileWord+"'", quoted, FileWord, quoted).Replace(check)
		if err := run(ctx, check); err != nil {
			return fmt.Errorf("%w: %w", ErrCheck, err)
		}
	}
	if t.Reload != "" {
		if err := os.WriteFile(owed, nil, 0o600); err != nil {
			return fmt.Errorf("write %s: %w", path, err)
		}
	}
	if err := next.CloseAtomicallyReplace(); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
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
