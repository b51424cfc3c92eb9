package main

import (
	"bufio"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/proto/atomicfile"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// errBackupExists means that a file with that name already exists.
var errBackupExists = errors.New("there is a file of that name already")

// saveBackup writes a snapshot that arrives in pieces. next returns io.EOF after the
// last piece. The file appears only after the whole snapshot was verified. An
// existing file is replaced only if replace is true. progress gets the number
// of bytes received so far.
func saveBackup(path string, replace bool, next func() ([]byte, error), progress func(bytes uint64)) (*storev1.SnapshotSummary, error) {
	if err := mayWrite(path, replace); err != nil {
		return nil, err
	}
	file, err := atomicfile.Begin(path, 0o600)
	if err != nil {
		return nil, fmt.Errorf("save the snapshot: %w", err)
	}
	defer func() { _ = file.Cleanup() }() // it does nothing after the file was renamed
	var size uint64
	for {
		data, err := next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, err
		}
		if _, err := file.Write(data); err != nil {
			return nil, fmt.Errorf("save the snapshot: %w", err)
		}
		size += uint64(len(data))
		progress(size)
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return nil, fmt.Errorf("save the snapshot: %w", err)
	}
	summary, err := readBackup(file)
	if err != nil {
		return nil, fmt.Errorf("what the member sent: %w", err)
	}
	if err := mayWrite(path, replace); err != nil {
		return nil, err
	}
	if err := file.CloseAtomicallyReplace(); err != nil {
		return nil, fmt.Errorf("save the snapshot: %w", err)
	}
	return summary, nil
}

// mayWrite returns an error if the file must not be written. Save calls it
// before the download, and again before the file gets its name.
func mayWrite(path string, replace bool) error {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("save the snapshot: %w", err)
	case info.IsDir():
		return fmt.Errorf("save the snapshot: %s is a folder: name a file in it", path)
	case !replace:
		return fmt.Errorf("save the snapshot: %s: %w", path, errBackupExists)
	default:
		return nil
	}
}

// inspectBackup verifies a snapshot file and returns a summary.
func inspectBackup(path string) (*storev1.SnapshotSummary, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read the snapshot: %w", err)
	}
	defer func() { _ = file.Close() }() // the file was only read
	summary, err := readBackup(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return summary, nil
}

// readBackup verifies a whole snapshot and returns a summary.
func readBackup(r io.ReadSeeker) (*storev1.SnapshotSummary, error) {
	header := &storev1.SnapshotRecord{}
	if err := (protodelim.UnmarshalOptions{MaxSize: 1 << 20}).UnmarshalFrom(bufio.NewReader(r), header); err != nil {
		return nil, fmt.Errorf("%w: it does not begin as one: %w", fsm.ErrSnapshot, err)
	}
	size, err := r.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, err
	}
	if _, err := r.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	machine := fsm.New()
	if err := machine.Restore(r); err != nil {
		return nil, err
	}
	return backupSummary(machine.State(), header.GetHeader().GetSchema(), uint64(size)), nil
}

func backupSummary(s *fsm.State, schema uint32, size uint64) *storev1.SnapshotSummary {
	out := &storev1.SnapshotSummary{
		SizeBytes: size, Schema: schema, Index: s.Index(), Cluster: s.Cluster(), Members: s.Members(),
		Revisions: uint32(len(s.Revisions())), Nodes: uint32(len(s.Nodes())), Freezes: uint32(len(s.Freezes())),
		StateHash: hex.EncodeToString(s.Hash()),
	}
	if now := s.Time(); !now.IsZero() {
		out.Time = timestamppb.New(now)
	}
	if t := s.Topology(); t != nil {
		out.Topology = &v1.StatusTopology{Name: t.GetTopology().GetName(), Revision: t.GetRevision()}
	}
	for _, n := range s.Nodes() {
		out.Assignments += uint32(len(n.GetAssignments()))
	}
	if events, _, err := s.Events(0, 0); err == nil {
		out.Events = uint32(len(events))
	}
	return out
}
