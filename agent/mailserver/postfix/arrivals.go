package postfix

import (
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

// mostFiles is the largest number of new messages in one sample.
const mostFiles = 64

// queueFile stays readable after Postfix has removed it.
type queueFile struct {
	*os.File
	id      string
	arrival time.Time
}

// isWhole reports whether Postfix has accepted the message.
func (f queueFile) isWhole() bool {
	info, err := f.Stat()
	return err == nil && info.Mode().IsRegular() && info.Mode()&0o100 != 0
}

func (f queueFile) hasLeft() bool {
	var stat syscall.Stat_t
	return syscall.Fstat(int(f.Fd()), &stat) != nil || stat.Nlink == 0
}

func closeAll(files []queueFile) {
	for _, f := range files {
		_ = f.Close() // it was only read
	}
}

// arrivals opens the files of new messages.
type arrivals struct {
	folder   string
	incoming os.FileInfo
	events   *os.File
	reader   sync.WaitGroup
	files    chan queueFile
}

func watchArrivals(folder string) (*arrivals, error) {
	path := filepath.Join(folder, "incoming")
	incoming, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	events, err := watchRenames(path)
	if err != nil {
		return nil, err
	}
	a := &arrivals{folder: folder, incoming: incoming, events: events, files: make(chan queueFile, mostFiles)}
	// A new file gets its id by a rename within incoming. Old mail comes from another folder, and may have
	// recipients that were done days ago.
	a.reader.Go(func() { readRenames(events, a.open) })
	return a, nil
}

func (a *arrivals) watches(folder string) bool {
	incoming, err := os.Stat(filepath.Join(folder, "incoming"))
	return err == nil && os.SameFile(incoming, a.incoming)
}

func (a *arrivals) open(id string) {
	if len(a.files) == mostFiles {
		return
	}
	for _, stage := range []string{"incoming", "active"} {
		// The folder belongs to another user than the agent's, so follow no link and wait for no pipe.
		f, err := os.OpenFile(filepath.Join(a.folder, stage, id), os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
		if err == nil {
			a.files <- queueFile{f, id, time.Now()}
			return
		}
	}
}

// take returns the files since its last call. The caller must close them.
func (a *arrivals) take() (files []queueFile) {
	for range len(a.files) {
		files = append(files, <-a.files)
	}
	return files
}

func (a *arrivals) close() {
	_ = a.events.Close() // it was only read
	a.reader.Wait()
	closeAll(a.take())
}
