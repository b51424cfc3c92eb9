package logtail

import (
	"fmt"
	"io"
	"os"
	"syscall"
)

// file follows a path while its file is renamed, replaced or truncated.
type file struct {
	path  string
	open  *os.File
	lines splitter
}

func openFile(path string) (*file, error) {
	open, size, err := openRegular(path)
	if err != nil {
		return nil, err
	}
	f := &file{path: path, open: open}
	if err := f.jumpTo(size); err != nil {
		f.close()
		return nil, err
	}
	return f, nil
}

// openRegular opens no pipe or terminal: to read one would take its lines from their reader.
func openRegular(path string) (open *os.File, size int64, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, 0, err
	}
	if !info.Mode().IsRegular() {
		return nil, 0, fmt.Errorf("%s is not a regular file", path)
	}
	open, err = os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	return open, info.Size(), err
}

// jumpTo continues with the first line that begins at an offset or after it.
func (f *file) jumpTo(offset int64) error {
	f.lines.kept, f.lines.skips = 0, offset > 0
	_, err := f.open.Seek(max(0, offset-1), io.SeekStart)
	return err
}

func (f *file) read(each func(line string)) error {
	// After a rotation, the daemon writes to the old file until it opens the new one. So the old one is complete
	// once the new one has a line.
	next, err := os.Stat(f.path)
	hasNext := err == nil && next.Size() > 0
	present, err := f.open.Stat()
	if err != nil {
		return err
	}
	if err := f.readOpen(present.Size(), each); err != nil || !hasNext || os.SameFile(present, next) {
		return err
	}
	open, size, err := openRegular(f.path)
	if err != nil {
		return err
	}
	f.close()
	f.open, f.lines.kept, f.lines.skips = open, 0, false
	return f.readOpen(size, each)
}

func (f *file) readOpen(size int64, each func(line string)) error {
	offset, err := f.open.Seek(0, io.SeekCurrent)
	switch {
	case err != nil:
	case size < offset:
		err = f.jumpTo(0)
	case size-offset > mostAtOnce:
		err = f.jumpTo(size - mostAtOnce)
	}
	if err != nil {
		return err
	}
	return f.lines.readFrom(f.open, each)
}

func (f *file) close() { _ = f.open.Close() } // it was only read
