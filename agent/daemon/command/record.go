package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"
)

const recordFile = "daemon.json"

// HasRecord reports whether a daemon's folder has a record.
func HasRecord(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, recordFile))
	return err == nil
}

// ReadRecord decodes the daemon's record into v. It leaves v unchanged if there is no
// record.
func (r Runner) ReadRecord(v any) error {
	path := filepath.Join(r.Spec.Dir, recordFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the daemon's record: %w", err)
	}
	if err := json.Unmarshal(text, v); err != nil {
		return fmt.Errorf("the daemon's record %s is damaged (%w): remove the file; the agent then takes over the running daemon again", path, err)
	}
	return nil
}

// WriteRecord replaces the daemon's record on disk. Nil removes the record.
func (r Runner) WriteRecord(v any) error {
	path := filepath.Join(r.Spec.Dir, recordFile)
	if v == nil {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove the daemon's record: %w", err)
		}
		return nil
	}
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	if err := renameio.WriteFile(path, append(text, '\n'), 0o600); err != nil {
		return fmt.Errorf("write the daemon's record: %w", err)
	}
	return nil
}
