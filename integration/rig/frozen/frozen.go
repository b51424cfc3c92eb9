// Package frozen reads and writes the fixtures of released schemas, for tests. A release's
// own code wrote them, with scripts/freeze.sh, and they never change. The package
// owns their formats. It must not import the state machine, whose own tests use it, and it
// must build in the tree of each release.
package frozen

import (
	"compress/gzip"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// Schemas returns the fixture folder of each released schema, from 1. root is the path of
// the repository.
func Schemas(t testing.TB, root string) (dirs []string) {
	t.Helper()
	for {
		dir := filepath.Join(root, "testdata", fmt.Sprint("schema", len(dirs)+1))
		if _, err := os.Stat(dir); err == nil {
			dirs = append(dirs, dir)
		} else if len(dirs) > 0 {
			return dirs
		} else {
			t.Fatal(err)
		}
	}
}

// Log is a Raft log, with what the release made of each entry.
type Log struct {
	// Limits has the limits of the state machine, by their names.
	Limits map[string]int
	Steps  []Step
}

// Step is one entry of a log.
type Step struct {
	Index   uint64
	Entry   []byte
	Outcome Outcome
	// Variants are other entries that were each applied in place of this one.
	Variants []Step
	// Change says how a variant differs from its step.
	Change string
}

// Outcome is the effect of an entry.
type Outcome struct {
	// Verdict has a word for each command: changed, unchanged, or the reason of a refusal.
	Verdict string
	// Results, State and Defaults are short hashes: of the results without their English
	// texts, of the state, and of the topology in force with its defaults.
	Results, State, Defaults uint32
}

const logsFile = "logs.gob.gz"

// ReadLogs returns the logs in a fixture folder.
func ReadLogs(t testing.TB, dir string) (logs []Log) {
	t.Helper()
	file, err := os.Open(filepath.Join(dir, logsFile))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	r, err := gzip.NewReader(file)
	if err == nil {
		err = gob.NewDecoder(r).Decode(&logs)
	}
	if err != nil {
		t.Fatal(err)
	}
	return logs
}

// WriteLogs stores logs in a fixture folder that has none.
func WriteLogs(dir string, logs []Log) error {
	file, err := os.OpenFile(filepath.Join(dir, logsFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	w, _ := gzip.NewWriterLevel(file, gzip.BestCompression) // the level is valid
	return errors.Join(gob.NewEncoder(w).Encode(logs), w.Close(), file.Close())
}
