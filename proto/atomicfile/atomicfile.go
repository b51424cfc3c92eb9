// Package atomicfile writes a file so that each reader sees the old content or the new, also after
// a crash. The product writes all whole files with it. It has no state.
//
// The new content goes into a temporary file in the target's folder. So the file gets the SELinux
// label, the default ACL and the group of that folder. A file from the system's temporary folder
// would keep its label, and a confined daemon could not read it.
//
// A crash can leave the temporary file behind. Its name is a dot, the target's name and digits,
// such as .dovecot.conf5577006791947779410. So a pattern such as *.conf never matches it. Code that
// lists a folder must select files by the end of their name.
package atomicfile

import (
	"io/fs"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"
)

// Begin returns the temporary file for a path, with exactly this mode. Its method
// CloseAtomicallyReplace makes it the file at that path. The caller must defer its method Cleanup.
func Begin(path string, mode fs.FileMode) (*renameio.PendingFile, error) {
	return begin(path, renameio.WithPermissions(mode), renameio.IgnoreUmask())
}

func begin(path string, options ...renameio.Option) (*renameio.PendingFile, error) {
	return renameio.NewPendingFile(path, append(options, renameio.WithTempDir(filepath.Dir(path)))...)
}

// Write replaces or creates a file. As with os.WriteFile, an existing file keeps its mode, and the
// umask applies to a new one.
func Write(path string, content []byte, mode fs.FileMode) error {
	return write(path, content, renameio.WithPermissions(mode))
}

// WritePublic is like Write for a file that a daemon's user must read, whatever the umask is.
func WritePublic(path string, content []byte) error {
	return write(path, content, renameio.WithPermissions(0o644), renameio.IgnoreUmask())
}

func write(path string, content []byte, options ...renameio.Option) error {
	file, err := begin(path, append(options, renameio.WithExistingPermissions())...)
	if err != nil {
		return err
	}
	defer func() { _ = file.Cleanup() }()
	if _, err := file.Write(content); err != nil {
		return err
	}
	return file.CloseAtomicallyReplace()
}

// WriteNew creates a file with exactly this mode. If the path exists, the error is fs.ErrExist.
func WriteNew(path string, content []byte, mode fs.FileMode) error {
	file, err := Begin(path, mode)
	if err != nil {
		return err
	}
	defer func() { _ = file.Cleanup() }()
	if _, err := file.Write(content); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	return os.Link(file.Name(), path) // a rename would replace the file
}
