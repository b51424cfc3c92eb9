package handover

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"syscall"
	"time"

	"roster/agent/host/jsonfile"
)

// receiptLife is how long a target keeps a receipt. A source asks for it during half that time.
const receiptLife = 14 * 24 * time.Hour

// errNoReceipt means that the result of an attempt is not known.
var errNoReceipt = errors.New("the receipt cannot be read")

var receiptName = regexp.MustCompile(`^[A-Z2-7]{26,64}$`)

// receipts is a folder with the replies of smtpd to each attempt. A file is locked while its smtpd
// lives, which may be longer than the agent.
type receipts struct {
	folder string
	// id is random, and lasts as long as the folder. Another folder knows nothing about earlier attempts.
	id string
	// mu keeps a reader away from a new file that has no lock yet.
	mu sync.Mutex
}

// openReceipts makes the folder, and removes its old files.
func openReceipts(folder string) (*receipts, error) {
	files, _ := os.ReadDir(folder)
	for _, f := range files {
		if info, err := f.Info(); err == nil && receiptName.MatchString(f.Name()) && time.Since(info.ModTime()) > receiptLife {
			_ = os.Remove(filepath.Join(folder, f.Name()))
		}
	}
	r, idFile := &receipts{folder: folder}, filepath.Join(folder, "id.json")
	if err := cmp.Or(os.MkdirAll(folder, 0o700), jsonfile.Read(idFile, &r.id)); err != nil || r.id != "" {
		return r, err
	}
	r.id = rand.Text()
	return r, jsonfile.Write(idFile, r.id)
}

func (r *receipts) open(name string, flags int) (*os.File, error) {
	if !receiptName.MatchString(name) {
		return nil, errors.New("the name of the receipt is not valid")
	}
	return os.OpenFile(filepath.Join(r.folder, name), flags|os.O_CREATE, 0o600)
}

// create returns the locked file for an attempt. It fails if the attempt was made or asked for before.
func (r *receipts) create(name string) (*os.File, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	file, err := r.open(name, os.O_WRONLY|os.O_APPEND|os.O_EXCL|os.O_SYNC)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX); err != nil {
		_ = file.Close()
		return nil, err
	}
	return file, nil
}

// read returns the replies to an attempt. If the attempt has not begun, it can no longer begin.
func (r *receipts) read(name string) (replies string, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w: %w", errNoReceipt, err)
		}
	}()
	r.mu.Lock()
	file, err := r.open(name, os.O_RDONLY)
	r.mu.Unlock()
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	// A child process that another goroutine starts has the lock for a moment.
	for end := time.Now().Add(connectWithin); ; time.Sleep(5 * time.Millisecond) {
		if err = syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB); err == nil {
			text, err := io.ReadAll(file)
			return string(text), err
		}
		if time.Now().After(end) {
			return "", fmt.Errorf("smtpd still works on a message: %w", err)
		}
	}
}
