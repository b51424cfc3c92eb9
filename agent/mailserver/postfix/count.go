package postfix

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"roster/agent/health/filetrial"
)

const (
	// mostCounted limits the files of a quick count. For more, starting the command is the smaller part of the work.
	mostCounted = 1000
	// countWithin limits the wait for a disk that hangs.
	countWithin = time.Second
)

var errManyFiles = errors.New("the queue has many files")

// QuickCount implements mailserver.QuickCounter.
func (s *Server) QuickCount(ctx context.Context) (messages uint32, known bool) {
	if !s.hasPresetCount() {
		return 0, false
	}
	ctx, cancel := context.WithTimeout(ctx, countWithin)
	defer cancel()
	main, err := s.conf().Main(ctx)
	if err != nil {
		return 0, false
	}
	var found int
	err = s.counts.Do(ctx, filetrial.Self(), func() (err error) {
		found, err = countMessages(main["queue_directory"])
		return err
	})
	if err != nil {
		return 0, false
	}
	return uint32(found), true
}

// hasPresetCount reports whether the command `queue` is that of the preset.
func (s *Server) hasPresetCount() bool {
	argv := slices.Concat(s.daemon.Config.GetSystemd().GetQueue(), s.daemon.Config.GetProcess().GetQueue())
	if len(argv) == 0 {
		return false
	}
	script := argv[len(argv)-1]
	return strings.Contains(preset, "queue: [sh, -c, '"+script+"']") && slices.Equal(argv, s.inInstance("sh", "-c", script))
}

// countMessages counts like the command in preset.yaml, which explains the order of the folders.
func countMessages(queue string) (int, error) {
	ids := make(map[string]bool)
	add := func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		if len(ids) == mostCounted {
			return errManyFiles
		}
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // it has left, or is in a later folder
		}
		if err == nil && info.Mode()&0o100 != 0 {
			ids[entry.Name()] = true
		}
		return err
	}
	folders := []string{"maildrop", "deferred", "incoming", "active", "hold", "deferred"}
	for _, folder := range folders {
		err := filepath.WalkDir(filepath.Join(queue, folder), add)
		lacksHold := folder == "hold" && errors.Is(err, os.ErrNotExist)
		if err != nil && !lacksHold {
			return 0, err
		}
	}
	return len(ids), nil
}
