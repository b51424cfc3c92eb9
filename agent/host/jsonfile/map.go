package jsonfile

import (
	"log/slog"
	"maps"
	"reflect"
)

// Map has a value for each service, in a file that a restarted agent reads. It logs its errors, since
// the agent must go on with a full disk.
type Map[T any] struct {
	// Values is changed only by Put.
	Values map[string]T

	path string
	log  *slog.Logger
	// unsaved means that the last write failed. The next Put tries again.
	unsaved bool
}

// ReadMap reads a map. It is empty if the file is missing or damaged.
func ReadMap[T any](path string, log *slog.Logger) *Map[T] {
	m := &Map[T]{path: path, log: log}
	if err := Read(path, &m.Values); err != nil {
		m.Values = nil
		log.Error("cannot read a saved state; continuing without it", "file", path, "error", err)
	}
	return m
}

// Put replaces the values, and writes the file if it is out of date.
func (m *Map[T]) Put(values map[string]T) {
	if !m.unsaved && maps.EqualFunc(values, m.Values, func(a, b T) bool { return reflect.DeepEqual(a, b) }) {
		return
	}
	err := Write(m.path, values)
	if err != nil && !m.unsaved {
		m.log.Error("cannot save a state; retrying", "file", m.path, "error", err)
	}
	m.Values, m.unsaved = values, err != nil
}
