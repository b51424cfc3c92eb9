package authority

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"google.golang.org/protobuf/proto"

	"roster/client/identity"
	"roster/proto/atomicfile"
	storev1 "roster/proto/roster/store/v1"
)

// newFile has the authority of a new cluster, with its sealed key, until the first
// leader has written it to the replicated state.
const newFile = "authority.new"

// Unrecorded returns the authority that Create wrote to dir. It returns nil if there is
// none, or if Recorded has deleted it.
func Unrecorded(dir string) (*storev1.Authorities, error) {
	return readRecord(filepath.Join(dir, newFile))
}

// Recorded deletes the new authority's file. Call it once the state has the authority.
func Recorded(dir string) error { return os.Remove(filepath.Join(dir, newFile)) }

// newestFile stores this member's newest record of the authorities, including their sealed
// keys. After a restart, the member needs a leader to learn which log entries are
// committed. Until then, its state may have an old record, or none.
const newestFile = "authorities"

// Newest returns the newer of two records of the authorities: the one in the state, and
// the one that Keep stored. It returns nil if neither exists.
func (s *Signer) Newest() (*storev1.Authorities, error) {
	now := s.Machine.State().Authorities()
	kept, err := readRecord(filepath.Join(s.Dir, newestFile))
	if kept.GetIndex() > now.GetIndex() {
		return kept, nil
	}
	return now, err
}

// Keep writes the authorities to disk, so that Newest finds them after a restart.
func (s *Signer) Keep(a *storev1.Authorities) error {
	path := filepath.Join(s.Dir, newestFile)
	if err := writeRecord(path, a); err != nil {
		return err
	}
	return identity.KeepOwner(s.Dir, path)
}

func writeRecord(path string, a *storev1.Authorities) error {
	content, err := proto.Marshal(a)
	if err != nil {
		return fmt.Errorf("encode authority: %w", err)
	}
	if err := atomicfile.Write(path, content, 0o600); err != nil {
		return fmt.Errorf("write authority: %w", err)
	}
	return nil
}

// readRecord returns nil if there is no file.
func readRecord(path string) (*storev1.Authorities, error) {
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read authority: %w", err)
	}
	a := &storev1.Authorities{}
	if err := proto.Unmarshal(content, a); err != nil {
		return nil, fmt.Errorf("read authority in %s: %w", path, err)
	}
	return a, nil
}
