package agent

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/proto/pause"
)

// rotateEvery is the pause between two looks at the size of the daemons' logs.
const rotateEvery = 10 * time.Second

// boundLogs rotates the logs of all daemons, until ctx ends. They may share a disk with a member.
func (a *Agent) boundLogs(ctx context.Context) {
	failing := false
	for pause.For(ctx, rotateEvery) {
		err := rotateLogs(filepath.Join(a.cfg.Dir, "daemons"))
		if err != nil && !failing {
			a.log.Warn("cannot rotate a daemon's log", "error", err)
		}
		failing = err != nil
	}
}

// rotateLogs rotates the large logs in each daemon's folder, and in those of its further processes.
func rotateLogs(daemons string) (err error) {
	for _, pattern := range []string{"*/output.log", "*/*/output.log"} {
		logs, _ := fs.Glob(os.DirFS(daemons), pattern) // the pattern is valid
		for _, log := range logs {
			runner := command.Runner{Spec: daemon.Spec{Dir: filepath.Join(daemons, filepath.Dir(log))}}
			err = errors.Join(err, runner.RotateLog())
		}
	}
	return err
}
