package postfix

import (
	"encoding/binary"
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// watchRenames returns the events of a folder for readRenames.
func watchRenames(folder string) (*os.File, error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, err
	}
	if _, err := unix.InotifyAddWatch(fd, folder, unix.IN_MOVE); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), folder), nil
}

// readRenames passes on the new name of each file that is renamed within the folder, until events is closed.
func readRenames(events *os.File, renamed func(name string)) {
	buffer := make([]byte, 16<<10)
	var lastCookie uint32
	for {
		n, err := events.Read(buffer)
		if err != nil {
			return
		}
		for rest := buffer[:n]; len(rest) > 0; {
			var e unix.InotifyEvent
			header, err := binary.Decode(rest, binary.NativeEndian, &e)
			if err != nil {
				break
			}
			end := header + int(e.Len)
			if e.Mask&unix.IN_MOVED_TO != 0 && e.Cookie == lastCookie {
				renamed(unix.ByteSliceToString(rest[header:end]))
			}
			lastCookie, rest = e.Cookie, rest[end:]
		}
	}
}
