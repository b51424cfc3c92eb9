package raftnode

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
)

// damageError wraps ErrDamaged with the path, the cause and advice for the operator.
type damageError struct {
	path  string
	cause error
	fix   string
}

func damaged(dir, file string, err error) error {
	return &damageError{path: filepath.Join(dir, file), cause: err, fix: rejoin(dir)}
}

func (d *damageError) Error() string {
	return fmt.Sprintf("%s: %s: %s. Fix: %s", ErrDamaged, d.path, d.cause, d.fix)
}

// Unwrap returns ErrDamaged and the cause.
func (d *damageError) Unwrap() []error { return []error{ErrDamaged, d.cause} }

// wrongIdentity returns the error for a missing or wrong member.json.
func wrongIdentity(dir, why string) error {
	return &damageError{path: filepath.Join(dir, identityName), cause: errors.New(why),
		fix: "copy " + identityName + " back from a backup of this folder; it rarely changes. Without one: " + rejoin(dir)}
}

// rejoin returns the advice for a member whose files are unusable. The advice is to move
// the folder, not to delete it, since it may hold the only copy of the state.
func rejoin(dir string) string {
	me := checkedFields{ID: "ID"}
	if content, err := os.ReadFile(filepath.Join(dir, identityName)); err == nil {
		_ = json.Unmarshal(content, &me) // if it cannot be read, the text says ID
	}
	return fmt.Sprintf("if the cluster has other members, run `roster member remove %s` on one of them, move %s away, and run `roster join` here; "+
		"if this was the only member, restore a saved snapshot with `roster member restore`", me.ID, dir)
}

// catchPanic runs f. If f panics, or reads a missing page of a mapped file, catchPanic
// returns an error.
func catchPanic(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("reading it failed: %v", p)
		}
	}()
	return f()
}
