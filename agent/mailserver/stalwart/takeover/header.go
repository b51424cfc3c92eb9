package takeover

import (
	"context"

	"roster/agent/mailserver"
	"roster/agent/mailserver/stalwart"
)

// NoteProcess implements agent.NoteRunningServer. Discovery has said so if the login does not work.
func NoteProcess(ctx context.Context, path string) {
	f, err := readFile(path)
	if err != nil {
		return
	}
	if server, err := f.connect(ctx, f.daemon); err == nil {
		_ = f.noteProcess(ctx, server)
	}
}

// noteProcess saves the answer of mailserver.WithoutHeader.
func (f file) noteProcess(ctx context.Context, server stalwart.Running) error {
	if predates, err := server.PredatesTrust(ctx); !predates {
		return err
	}
	return mailserver.SaveWithoutHeader(f.daemonDir(), server.Process())
}
