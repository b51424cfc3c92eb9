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

	"roster/internal/thishost"
)

const (
	// fileLockWait limits the wait for the lock of the log's file. This process has
	// already locked the directory, so only a program other than Roster can hold this
	// lock.
	fileLockWait = time.Second
	// mapSize is the initial size of the log file's memory map. It is large because writers
	// must wait for readers whenever the map grows.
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
		// Do not create an empty log: the member would forget its votes, and might vote twice.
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
		faults = append(faults, wrap("release data directory", thishost.Unlock(f.lock)))
	}
	return errors.Join(faults...)
}

// openLog opens or creates the log file. bbolt's data pages have no checksums, and a
// damaged page makes bbolt panic. openLog returns a damageError instead.
func openLog(dir string) (*raftboltdb.BoltStore, error) {
	path := filepath.Join(dir, logName)
	if err := checkBoltFile(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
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

// syncDir calls fsync on a directory, so that its entries survive a power failure.
func syncDir(dir string) (err error) {
	d, err := os.Open(dir)
	if err != nil {
		return fmt.Errorf("sync directory: %w", err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	return wrap("sync directory", d.Sync())
}

// edgeStore is a raft.LogStore that also finds the last entry of a snapshot, even if the
// log lacks that entry. The snapshot's metadata provides the entry's term.
//
// This works around hashicorp/raft#697. Before a follower appends entries, raft checks
// the preceding entry, but looks for it only in the log. Suppose that a follower
// installs a snapshot up to entry N, stores N+1, and crashes before it answers. The
// leader sends N+1 again, and the follower cannot find N. The leader then keeps sending
// the same snapshot until it has a newer one.
type edgeStore struct {
	raft.LogStore
	snapshots raft.SnapshotStore
}

// GetLog implements raft.LogStore. If the log lacks the last entry of a snapshot, GetLog
// returns an empty placeholder. A leader never replicates the placeholder: it would need
// the preceding entry, which is not in the log either.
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
