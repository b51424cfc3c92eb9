package agent

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"roster/proto/atomicfile"

	"golang.org/x/sys/unix"
)

// ErrFolderInUse means that another agent uses the same data folder.
var ErrFolderInUse = errors.New("data folder is in use by another agent")

// openFolder creates the agent's data folder if necessary, and returns its instance id.
// The folder is locked until the caller releases lock.
func openFolder(path string) (lock *os.File, instance string, err error) {
	if err := os.MkdirAll(path, 0o755); err != nil {
		return nil, "", fmt.Errorf("open data folder: %w", err)
	}
	lock, err = os.OpenFile(filepath.Join(path, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, "", fmt.Errorf("open data folder: %w", err)
	}
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		_ = lock.Close()
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil, "", fmt.Errorf("open data folder %s: %w: stop that one, or give this one a folder of its own", path, ErrFolderInUse)
		}
		return nil, "", fmt.Errorf("lock data folder %s: %w", path, err)
	}
	if instance, err = instanceID(filepath.Join(path, "instance")); err != nil {
		_ = lock.Close()
		return nil, "", err
	}
	return lock, instance, nil
}

// instanceID reads the random id of a data folder from the file at path. If the file
// does not exist, instanceID creates it with a new id.
func instanceID(path string) (string, error) {
	text, err := os.ReadFile(path)
	if err == nil {
		id := strings.TrimSpace(string(text))
		if raw, err := hex.DecodeString(id); err != nil || len(raw) != 16 {
			return "", fmt.Errorf("instance id in %s is damaged (%q): restore the file, or remove it to register as a new instance of this node", path, id)
		}
		return id, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("read instance id: %w", err)
	}
	id := randomID()
	if err := atomicfile.Write(path, []byte(id+"\n"), 0o600); err != nil {
		return "", fmt.Errorf("write instance id: %w", err)
	}
	return id, nil
}

func randomID() string {
	var raw [16]byte
	_, _ = rand.Read(raw[:])
	return hex.EncodeToString(raw[:])
}
