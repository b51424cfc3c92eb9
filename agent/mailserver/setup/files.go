package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"roster/proto/atomicfile"
)

// File is the new text of a file of the host. A new file must have no secret.
type File struct{ Path, Text string }

// Differs reports whether the file has another text now, or is missing.
func (f File) Differs() bool {
	now, err := os.ReadFile(f.Path)
	return err != nil || string(now) != f.Text
}

// WriteChecked writes some files in their order, and then calls check. After a failure, all are as before.
func WriteChecked(files []File, check func() error) error {
	if len(files) == 0 {
		return check()
	}
	path := files[0].Path
	if behindLink, err := filepath.EvalSymlinks(path); err == nil {
		path = behindLink
	}
	old, err := os.ReadFile(path)
	isNew := errors.Is(err, fs.ErrNotExist)
	if err != nil && !isNew {
		return err
	}
	if err := replace(path, []byte(files[0].Text)); err != nil {
		return err
	}
	switch err := WriteChecked(files[1:], check); {
	case err == nil:
		return nil
	case isNew:
		return errors.Join(err, os.Remove(path))
	default:
		return errors.Join(err, replace(path, old))
	}
}

// replace keeps the mode and the owner of a file. Everybody may read a new one.
func replace(path string, text []byte) error {
	was, err := os.Stat(path)
	if err != nil {
		return atomicfile.WritePublic(path, text)
	}
	if err := atomicfile.Write(path, text, was.Mode().Perm()); err != nil {
		return err
	}
	if owner, known := was.Sys().(*syscall.Stat_t); known {
		return os.Chown(path, int(owner.Uid), int(owner.Gid))
	}
	return nil
}
