package agent

import (
	"encoding/json"
	"os"
	"path/filepath"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/mailserver/known"
	"roster/agent/watch/mailcert"
	"roster/agent/worker"
	"roster/internal/health/checkpart"
	"roster/proto/atomicfile"
	filev1 "roster/proto/roster/file/v1"
)

// copyRecords copies the records of a daemon that an inspection reads, as far as they can be read.
func copyRecords(d *filev1.DaemonConfig, from, to daemon.Spec) {
	if d.GetDriver() == config.DriverProcess {
		copyRecord(from, to)
	}
	for _, name := range known.DriverFiles(d) {
		copyFile(from, to, name)
	}
	copyFile(from, to, mailcert.RecordFile)
	copyFile(from, to, mailcert.TrustFile)
	copyFile(from, to, checkpart.RecordFile)
	copyFile(from, to, checkpart.ServersFile)
	copyFile(from, to, worker.StartFailureFile)
}

// copyRecord copies the record of a daemon, if it can be read. Without it, the driver does not
// find a process that a script has started.
func copyRecord(from, to daemon.Spec) {
	var record json.RawMessage
	if (command.Runner{Spec: from}).ReadRecord(&record) == nil && record != nil {
		_ = command.Runner{Spec: to}.WriteRecord(record)
	}
}

// copyFile copies a file in the folder of a daemon, if it can be read.
func copyFile(from, to daemon.Spec, name string) {
	if text, err := os.ReadFile(filepath.Join(from.Dir, name)); err == nil {
		_ = atomicfile.Write(filepath.Join(to.Dir, name), text, 0o600)
	}
}
