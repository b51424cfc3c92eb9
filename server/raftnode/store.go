package raftnode

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"roster/server/raftnode/boltcheck"
)

const (
	// fileLockWait limits the wait for the lock of the log's file. This process has
	// already locked the directory, so only a program other than Roster can hold this
	// lock.
	fileLockWait = time.Second
	// mapSize is how much address space the log's file gets at first. If it grows
	// later, writers must wait for readers.
	mapSize = 256 << 20
	// snapshotsKept is how many snapshots stay on the disk. If the newest one is
	// damaged, raft uses the one before it.
	snapshotsKept = 2
)

// logStore stores raft's log, term and vote.
type logStore interface {
	raft.LogStore
	raft.StableStore
}

// dataFiles are the open files of a data directory.
type dataFiles struct {
	lock      *os.File
	log       *raftboltdb.BoltStore
	snapshots raft.SnapshotStore
}

// openStores opens the log and the snapshots of an existing member, and checks that
// neither is missing. The caller has locked the directory.
func (f *dataFiles) openStores(dir string, logger hclog.Logger) (err error) {
	if _, err := os.Stat(filepath.Join(dir, logName)); err != nil {
		// An empty log would not have the votes that this member gave.
		return damaged(dir, logName, err)
	}
	if f.log, err = openLog(dir); err != nil {
		return err
	}
	if f.snapshots, err = openSnapshots(dir, logger); err != nil {
		return err
	}
	return checkSnapshots(dir, f.log, f.snapshots)
}

// release closes the log, and then unlocks the directory.
func (f *dataFiles) release() error {
	var faults []error
	if f.log != nil {
		faults = append(faults, wrap("close log", f.log.Close()))
	}
	if f.lock != nil {
		faults = append(faults, wrap("release data directory", f.lock.Close()))
	}
	return errors.Join(faults...)
}

// openLog opens the log's file, or creates it. The pages of the file have no
// checksums, and a damaged one makes bbolt panic. openLog then returns an error with
// an instruction.
func openLog(dir string) (*raftboltdb.BoltStore, error) {
	path := filepath.Join(dir, logName)
	if err := boltcheck.File(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, damaged(dir, logName, err)
	}
	var store *raftboltdb.BoltStore
	err := catchPanic(func() (err error) {
		store, err = raftboltdb.New(raftboltdb.Options{
			Path:                    path,
			MsgpackUseNewTimeFormat: true,
			BoltOptions: &bbolt.Options{
				Timeout: fileLockWait,
				// Otherwise each append also writes the free list, which may have several
				// megabytes.
				NoFreelistSync:  true,
				FreelistType:    bbolt.FreelistMapType,
				InitialMmapSize: mapSize,
			},
		})
		return err
	})
	switch {
	case err == nil:
		return store, nil
	case errors.Is(err, berrors.ErrTimeout):
		return nil, fmt.Errorf("%s: %w: another program has %s open", dir, ErrInUse, logName)
	default:
		return nil, damaged(dir, logName, err)
	}
}

// openSnapshots opens the folder of snapshots.
func openSnapshots(dir string, logger hclog.Logger) (raft.SnapshotStore, error) {
	store, err := raft.NewFileSnapshotStoreWithLogger(dir, snapshotsKept, logger)
	if err != nil {
		return nil, fmt.Errorf("open snapshots: %w", err)
	}
	return store, nil
}

// checkSnapshots returns an error if the first entries of a log are gone and no
// snapshot replaces them.
func checkSnapshots(dir string, log raft.LogStore, snapshots raft.SnapshotStore) error {
	kept, err := snapshots.List()
	if err != nil {
		return damaged(dir, snapshotsName, err)
	}
	first, err := log.FirstIndex()
	if err != nil {
		return damaged(dir, logName, err)
	}
	if first > 1 && len(kept) == 0 {
		return damaged(dir, snapshotsName, fmt.Errorf("no snapshot is there, and %s begins with entry %d", logName, first))
	}
	return nil
}

// syncDir writes the names in a directory to the disk, so that they survive a power
// failure.
func syncDir(dir string) (err error) {
	d, err := os.Open(dir)
	if err != nil {
		return fmt.Errorf("sync directory: %w", err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	return wrap("sync directory", d.Sync())
}

// edgeStore also returns the entry just before the log, which is the last one of a
// snapshot. The snapshot has the term of that entry.
//
// Before a follower stores new entries, raft compares the entry before them, and
// looks for it only in the log. A follower may install a snapshot up to entry N,
// store N+1, and die before it answers. The leader then asks it for N, and the
// follower does not find it. So the leader sends the same snapshot again and again,
// until it has a newer one. See hashicorp/raft#697.
type edgeStore struct {
	raft.LogStore
	snapshots raft.SnapshotStore
}

// GetLog returns an entry. For the last entry of a snapshot, it returns one without
// content. A leader never sends that entry to a follower: for this it would need the
// entry before it, which is not in the log either.
func (s *edgeStore) GetLog(index uint64, entry *raft.Log) error {
	err := s.LogStore.GetLog(index, entry)
	if !errors.Is(err, raft.ErrLogNotFound) || index < 2 {
		return err
	}
	kept, listed := s.snapshots.List()
	if listed != nil {
		return err
	}
	for _, snapshot := range kept {
		if snapshot.Index == index {
			*entry = raft.Log{Index: index, Term: snapshot.Term, Type: raft.LogNoop}
			return nil
		}
	}
	return err
}
