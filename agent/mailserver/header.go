package mailserver

import (
	"os"
	"path/filepath"

	"roster/agent/host/jsonfile"
	"roster/agent/host/procfs"
)

// withoutHeaderFile is in a daemon's folder.
const withoutHeaderFile = "without-header.json"

// WithoutHeader returns the process that started before its daemon trusted a proxy, or the zero value. It
// would take a PROXY header for a client's mistake. dir is the daemon's folder.
func WithoutHeader(dir string) (process procfs.ID) {
	_ = jsonfile.Read(filepath.Join(dir, withoutHeaderFile), &process) // it was written whole
	return process
}

// SaveWithoutHeader saves the answer of WithoutHeader.
func SaveWithoutHeader(dir string, process procfs.ID) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return jsonfile.Write(filepath.Join(dir, withoutHeaderFile), process)
}
