// Package jsonfile reads and writes the small records in an agent's data folder. A missing file is
// an empty record. The package must not know what the records mean.
package jsonfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"roster/proto/atomicfile"
)

// ErrDamaged means that a file does not have the expected JSON.
var ErrDamaged = errors.New("is damaged")

// Read decodes a file into v. It leaves v unchanged if the file does not exist.
func Read(path string, v any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return unlessMissing(err)
	}
	if err := json.Unmarshal(text, v); err != nil {
		return fmt.Errorf("%s %w (%w)", path, ErrDamaged, err)
	}
	return nil
}

// Write replaces a file atomically. Only its owner may read it.
func Write(path string, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(path, append(text, '\n'), 0o600)
}

// Remove removes a file, if it exists.
func Remove(path string) error { return unlessMissing(os.Remove(path)) }

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
