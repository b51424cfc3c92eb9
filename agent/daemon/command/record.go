package command

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"roster/agent/internal/jsonfile"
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
	err := jsonfile.Read(filepath.Join(r.Spec.Dir, recordFile), v)
	if errors.Is(err, jsonfile.ErrDamaged) {
		return fmt.Errorf("the daemon's record %w: remove the file; the agent then takes over the running daemon again", err)
	}
	return recordError("read", err)
}

// WriteRecord replaces the daemon's record on disk. Nil removes the record.
func (r Runner) WriteRecord(v any) error {
	path := filepath.Join(r.Spec.Dir, recordFile)
	if v == nil {
		return recordError("remove", jsonfile.Remove(path))
	}
	return recordError("write", jsonfile.Write(path, v))
}

func recordError(verb string, err error) error {
	if err != nil {
		return fmt.Errorf("%s the daemon's record: %w", verb, err)
	}
	return nil
}
