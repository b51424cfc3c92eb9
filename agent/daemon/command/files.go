package command

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"roster/agent/host/jsonfile"
	"roster/internal/diagnosis"
	"roster/internal/diagnosis/redact"
	"roster/proto/readable"
)

// LogPath returns the path of the log with the output of the daemon and its
// commands.
func (r Runner) LogPath() string { return filepath.Join(r.Spec.Dir, "output.log") }

// OpenLog opens the log for appending. It does not follow a symbolic link, which could
// lead to any file of the host.
func (r Runner) OpenLog() (*os.File, error) {
	return os.OpenFile(r.LogPath(), os.O_CREATE|os.O_RDWR|os.O_APPEND|unix.O_NOFOLLOW, 0o640)
}

// DescribeLog returns a sentence with the path of the log, and with its last line
// if that line was written after the offset from. It leaves out mail addresses.
func (r Runner) DescribeLog(from int64) string {
	where := "its log is " + r.LogPath()
	f, err := os.OpenFile(r.LogPath(), os.O_RDONLY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return where
	}
	defer func() { _ = f.Close() }()
	const tail = 1 << 10
	info, err := f.Stat()
	if err != nil {
		return where
	}
	if from > info.Size() {
		from = 0 // the log was truncated
	}
	text, err := io.ReadAll(io.NewSectionReader(f, max(from, info.Size()-tail), tail))
	if err != nil {
		return where
	}
	if from < info.Size()-tail {
		text = append([]byte(redact.Gap), text...)
	}
	if line := LastLine([]byte(redact.Addresses(string(text)))); line != "" {
		return where + ", whose last line is: " + line
	}
	return fmt.Sprintf("it printed nothing to %s; look in the daemon's own log", r.LogPath())
}

// LastLine returns the last non-empty line of a text, shortened and without
// control characters.
func LastLine(text []byte) string {
	lines := strings.Split(strings.TrimSpace(readable.Text(string(text))), "\n")
	last := lines[len(lines)-1]
	const most = 200
	return diagnosis.OneLine(strings.TrimSpace(last), most)
}

const recordFile = "daemon.json"

// HasRecord reports whether a daemon's folder has a record.
func HasRecord(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, recordFile))
	return err == nil
}

// ReadRecord decodes the daemon's record into v. It leaves v unchanged if there is no
// record.
func (r Runner) ReadRecord(v any) error {
	err := jsonfile.Read(filepath.Join(r.Spec.Dir, recordFile), v)
	if errors.Is(err, jsonfile.ErrDamaged) {
		return fmt.Errorf("the daemon's record %w: remove the file; the agent then takes over the running daemon again", err)
	}
	return recordError("read", err)
}

// WriteRecord replaces the daemon's record on disk. Nil removes the record.
func (r Runner) WriteRecord(v any) error {
	path := filepath.Join(r.Spec.Dir, recordFile)
	if v == nil {
		return recordError("remove", jsonfile.Remove(path))
	}
	return recordError("write", jsonfile.Write(path, v))
}

func recordError(verb string, err error) error {
	if err != nil {
		return fmt.Errorf("%s the daemon's record: %w", verb, err)
	}
	return nil
}
