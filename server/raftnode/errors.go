package raftnode

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"

	"github.com/hashicorp/raft"
)

var (
	// ErrNotLeader means that nothing was done, because this member is not the leader.
	// It is safe to try again on the leader.
	ErrNotLeader = errors.New("this member is not the leader")
	// ErrUnknownOutcome means that the write may have been done, or may still be done.
	// It is safe to try again only with the same request id.
	ErrUnknownOutcome = errors.New("the outcome is not known")
	// ErrStopping means that nothing was done, because this member is stopping or has
	// stopped.
	ErrStopping = errors.New("this member is stopping")
	// ErrTooLarge means that nothing was done, because the request does not fit into
	// one entry.
	ErrTooLarge = errors.New("the request is too large for one entry")
	// ErrWrongCluster means that nothing was done, because the request was for another
	// cluster.
	ErrWrongCluster = errors.New("the request is for another cluster")

	// ErrDirNotEmpty means that init, join or restore needs an empty directory, and this one
	// is not empty.
	ErrDirNotEmpty = errors.New("data directory is not empty")
	// ErrInUse means that another process has the data directory open.
	ErrInUse = errors.New("data directory in use")
	// ErrNoMember means that the directory has no member yet.
	ErrNoMember = errors.New("no member in this data directory")
	// ErrPortInUse means that another process listens on the Raft address.
	ErrPortInUse = errors.New("raft address in use")
	// ErrNotLoopback means that a member without certificates can only use loopback
	// addresses.
	ErrNotLoopback = errors.New("without certificates only loopback addresses are accepted")

	// ErrDamaged stops a member whose files cannot be read.
	ErrDamaged = errors.New("the member's files are damaged")
	// ErrStateMachine stops a member whose state machine cannot continue.
	ErrStateMachine = errors.New("the state machine stopped")
	// ErrDisk stops a member whose disk hangs or fails.
	ErrDisk = errors.New("the disk does not work")
	// ErrRemoved stops a member that was removed from the cluster.
	ErrRemoved = errors.New("this member was removed from the cluster")
	// ErrTransferStuck stops a leader that refuses every write because a leadership transfer
	// never ended. A restart fixes this.
	ErrTransferStuck = errors.New("a hand-over of leadership is stuck")

	// ErrSuperseded stops a member whose cluster was recovered or restored without it.
	// The cluster then has a newer epoch.
	ErrSuperseded = errors.New("this member's data is from before a recovery or restore")
	// ErrMajorityAlive stops or refuses a member that is recovered or restored while the
	// other members still have a majority.
	ErrMajorityAlive = errors.New("the other members still work")
	// ErrDuplicateProcess stops a process if another process runs as the same member.
	ErrDuplicateProcess = errors.New("two processes run as one member")
	// ErrHalfRecovered means that a recovery of this directory was interrupted.
	ErrHalfRecovered = errors.New("a recovery of this member was interrupted")
	// ErrNothingToRecover means that a recovery of this member would not help.
	ErrNothingToRecover = errors.New("there is nothing to recover")

	// ErrNotHandedOver means that the target of a leadership transfer did not become the
	// leader in time. This member stays the leader, or an election follows.
	ErrNotHandedOver = errors.New("leadership was not handed over")
	// ErrUnknownMember means that the member is not in the Raft configuration.
	ErrUnknownMember = errors.New("no such member")
	// ErrLastVoter means that the only member with a vote cannot be removed.
	ErrLastVoter = errors.New("the only voting member cannot be removed")
)

// fromRaft converts an error of raft. The result is ErrNotLeader only if raft
// certainly refused the operation before it wrote anything. Otherwise the outcome is
// unknown.
func fromRaft(doing string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrEnqueueTimeout):
		return fmt.Errorf("%s: %w (%w)", doing, ErrNotLeader, err)
	default:
		return fmt.Errorf("%s: %w: %w", doing, ErrUnknownOutcome, err)
	}
}

// wrap prefixes err with the failed action. It returns nil if err is nil.
func wrap(doing string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", doing, err)
}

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
