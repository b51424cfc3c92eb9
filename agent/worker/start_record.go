package worker

import (
	"os"
	"path/filepath"

	"roster/agent/decide"
	"roster/agent/host/jsonfile"
	"roster/internal/diagnosis"
)

// StartFailureFile is in the folder of a daemon while its start has failed. It has the cause as a
// diagnosis.Text. `roster agent check` reads it, since that command starts no daemon.
const StartFailureFile = "start-failure.json"

// ReadStartFailure returns a warning if the folder of a daemon has a StartFailureFile, or nil.
func ReadStartFailure(dir string) error {
	var why diagnosis.Text
	if jsonfile.Read(filepath.Join(dir, StartFailureFile), &why) != nil || why.Cause == "" {
		return nil
	}
	return decide.EarlierFailure(why).Wrap(nil)
}

// saveStartFailure keeps the StartFailureFile current. Status has the cause too, so a full disk does no harm.
func (w *Worker) saveStartFailure() {
	var why diagnosis.Text
	for _, s := range w.services {
		why = diagnosis.Join(why, s.start.Why())
	}
	if w.savedFailure != nil && *w.savedFailure == why {
		return
	}
	w.savedFailure = &why
	if path := filepath.Join(w.spec.Dir, StartFailureFile); why.Cause == "" {
		_ = os.Remove(path)
	} else {
		_ = jsonfile.Write(path, why)
	}
}
