package raftnode

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"roster/fsm"
)

// watchedStore is a logStore that reports its writes to a diskWatch. After a read error,
// it stops the member with a damageError, so that raft does not panic.
type watchedStore struct {
	inner logStore
	watch *diskWatch
	// stop makes the member stop. It is nil until raft runs.
	stop atomic.Pointer[func(error)]
	dir  string
	// me is this member's id. wasMember is set when a configuration with this member
	// was stored.
	me        raft.ServerID
	wasMember atomic.Bool
	// removalIndex is the index of the newest stored configuration if that configuration
	// lacks this member, and 0 otherwise.
	removalIndex atomic.Uint64
	// written counts the bytes of entries since the log was shortened.
	written atomic.Uint64
}

// arm sets the function that stops the member. It is called once raft has started.
func (s *watchedStore) arm(stop func(error)) { s.stop.Store(&stop) }

func (s *watchedStore) write(what string, f func() error) error {
	end := s.watch.begin(what)
	err := catchPanic(f)
	fatal := end(err)
	if stop := s.stop.Load(); fatal != nil && stop != nil {
		(*stop)(fatal)
	}
	return err
}

// read runs f. Raft panics on a read error, and the operator would get no advice. So
// once raft has started, read does not return such an error. It stops the member, and
// exits the calling goroutine.
func (s *watchedStore) read(f func() error) error {
	err := catchPanic(f)
	if err == nil || errors.Is(err, raft.ErrLogNotFound) || err.Error() == "not found" {
		return err
	}
	err = damaged(s.dir, logName, err)
	if stop := s.stop.Load(); stop != nil {
		(*stop)(err)
		runtime.Goexit()
	}
	return err
}

// peek reads an entry for a caller outside raft. An error does not stop the member.
func (s *watchedStore) peek(index uint64, log *raft.Log) error {
	return catchPanic(func() error { return s.inner.GetLog(index, log) })
}

func (s *watchedStore) FirstIndex() (index uint64, err error) {
	err = s.read(func() (err error) { index, err = s.inner.FirstIndex(); return err })
	return index, err
}

func (s *watchedStore) LastIndex() (index uint64, err error) {
	err = s.read(func() (err error) { index, err = s.inner.LastIndex(); return err })
	return index, err
}

func (s *watchedStore) GetLog(index uint64, log *raft.Log) error {
	return s.read(func() error {
		if err := s.inner.GetLog(index, log); err != nil || log.Type != raft.LogCommand {
			return err
		}
		// A damaged entry would stop the members that it is sent to.
		if err := fsm.CheckEntry(log.Data); err != nil {
			return fmt.Errorf("entry %d: %w", index, err)
		}
		return nil
	})
}

func (s *watchedStore) StoreLog(log *raft.Log) error {
	return s.StoreLogs([]*raft.Log{log})
}

func (s *watchedStore) StoreLogs(logs []*raft.Log) error {
	for _, log := range logs {
		s.written.Add(uint64(len(log.Data)))
		if log.Type != raft.LogConfiguration {
			continue
		}
		if slices.ContainsFunc(raft.DecodeConfiguration(log.Data).Servers, func(server raft.Server) bool { return server.ID == s.me }) {
			s.wasMember.Store(true)
			s.removalIndex.Store(0)
		} else {
			s.removalIndex.Store(log.Index)
		}
	}
	return s.write("a write to the log", func() error { return s.inner.StoreLogs(logs) })
}

func (s *watchedStore) DeleteRange(first, last uint64) error {
	return s.write("a cut of the log", func() error { return s.inner.DeleteRange(first, last) })
}

func (s *watchedStore) Set(key, value []byte) error {
	return s.write("a write of the vote", func() error { return s.inner.Set(key, value) })
}

func (s *watchedStore) SetUint64(key []byte, value uint64) error {
	return s.write("a write of the term", func() error { return s.inner.SetUint64(key, value) })
}

func (s *watchedStore) Get(key []byte) (value []byte, err error) {
	err = s.read(func() (err error) { value, err = s.inner.Get(key); return err })
	return value, err
}

func (s *watchedStore) GetUint64(key []byte) (value uint64, err error) {
	err = s.read(func() (err error) { value, err = s.inner.GetUint64(key); return err })
	return value, err
}
