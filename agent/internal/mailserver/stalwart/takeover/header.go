package takeover

import (
	"context"
	"os"
	"path/filepath"

	"roster/agent/daemon/procfs"
	"roster/agent/internal/jsonfile"
	"roster/agent/internal/stalwartadmin"
)

// withoutHeaderFile is in a daemon's folder.
const withoutHeaderFile = "without-header.json"

// WithoutHeader returns the process that started before its daemon trusted a proxy, or the zero value. It
// would take a PROXY header for a client's mistake. dir is the daemon's folder.
func WithoutHeader(dir string) (process procfs.ID) {
	_ = jsonfile.Read(filepath.Join(dir, withoutHeaderFile), &process) // it was written whole
	return process
}

// NoteProcess implements setup.NoteProcess. Discovery has said so if the login does not work.
func NoteProcess(ctx context.Context, path string) {
	f, err := readFile(path)
	if err != nil {
		return
	}
	if server, err := f.connect(ctx, f.daemon); err == nil {
		_ = f.noteProcess(ctx, server)
	}
}

// noteProcess saves the answer of WithoutHeader.
func (f file) noteProcess(ctx context.Context, server stalwartadmin.Server) error {
	if predates, err := server.PredatesTrust(ctx); !predates {
		return err
	}
	if err := os.MkdirAll(f.daemonDir(), 0o755); err != nil {
		return err
	}
	return jsonfile.Write(filepath.Join(f.daemonDir(), withoutHeaderFile), server.Process())
}
