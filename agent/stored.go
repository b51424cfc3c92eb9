package agent

import (
	"log/slog"
	"maps"
	"os"

	"roster/agent/internal/jsonfile"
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
	if err := jsonfile.Read(path, &s.values); err != nil {
		s.values = nil
		log.Error("cannot read a saved state; continuing without it", "file", path, "error", err)
	}
	return s
}

func (s *stored[T]) put(values map[string]T) {
	if maps.Equal(values, s.values) && !s.unsaved {
		return
	}
	err := jsonfile.Write(s.path, values)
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
	return jsonfile.Remove(m.path)
}
