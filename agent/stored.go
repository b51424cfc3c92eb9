package agent

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"

	"github.com/google/renameio/v2"
)

// stored has a value for each service, in a JSON file that a restarted agent reads.
type stored[T comparable] struct {
	path   string
	log    *slog.Logger
	values map[string]T
	// unsaved means that the last write failed. The next put tries again.
	unsaved bool
}

func readStored[T comparable](path string, log *slog.Logger) *stored[T] {
	s := &stored[T]{path: path, log: log}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &s.values)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.values = nil
		log.Error("cannot read a saved state; continuing without it", "file", path, "error", err)
	}
	return s
}

func (s *stored[T]) put(values map[string]T) {
	if maps.Equal(values, s.values) && !s.unsaved {
		return
	}
	text, err := json.Marshal(values)
	if err == nil {
		err = renameio.WriteFile(s.path, text, 0o600)
	}
	if err != nil && !s.unsaved {
		s.log.Error("cannot save a state; retrying", "file", s.path, "error", err)
	}
	s.values, s.unsaved = values, err != nil
}

// mark is a flag that an empty file stores. The mark `unmanaged` must survive a reboot: if
// the agent started the operator's daemon before systemd does, it would close its ports.
type mark struct {
	path string
	set  bool
}

func readMark(path string) mark {
	_, err := os.Stat(path)
	return mark{path, err == nil}
}

func (m *mark) put(set bool) error {
	if m.set == set {
		return nil
	}
	if m.set = set; set {
		return os.WriteFile(m.path, nil, 0o600)
	}
	if err := os.Remove(m.path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
