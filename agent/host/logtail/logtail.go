// Package logtail reads the new lines of a log: of some files, or of the journal. It starts no goroutine, so its
// caller asks for new lines regularly. It must not know a mail server. Begin reading at Open.
package logtail

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

const (
	// longestLine is the size of the buffer. A longer line is left out.
	longestLine = 64 << 10
	// mostAtOnce limits the bytes that one call reads from one source.
	mostAtOnce = 2 << 20
)

// Place says where a log is.
type Place struct {
	Files []string
	// Journal has the matches for journalctl, or is empty.
	Journal []string
}

// Equal reports whether two places are the same.
func (p Place) Equal(other Place) bool {
	return slices.Equal(p.Files, other.Files) && slices.Equal(p.Journal, other.Journal)
}

// And returns both places together.
func (p Place) And(other Place) Place {
	if p.Equal(other) {
		return p
	}
	return Place{Files: slices.Concat(p.Files, other.Files), Journal: slices.Concat(p.Journal, other.Journal)}
}

func (p Place) String() string {
	names := slices.Clone(p.Files)
	if len(p.Journal) > 0 {
		names = append(names, "the journal")
	}
	return strings.Join(names, " and ")
}

// File returns the place of a log that a process writes to a path. That may be its own standard output.
func File(path string, pid int) Place {
	if number, isStandard := map[string]int{"/dev/stdout": 1, "/dev/stderr": 2}[path]; isStandard {
		path = fmt.Sprintf("/proc/%d/fd/%d", pid, number)
		if target, err := os.Readlink(path); err == nil && strings.HasPrefix(target, "/") {
			path = target
		}
	}
	return Place{Files: []string{path}}
}

// Syslog returns the place of the lines that root or a user sends to syslog. Any local user may send a line under
// any name. Only the journal can leave those out, so it comes first.
func Syslog(facility string, user int) Place {
	if number, known := facilities[facility]; known && exists("/run/systemd/journal/socket") {
		return Place{Journal: []string{fmt.Sprint("SYSLOG_FACILITY=", number), "_UID=0", fmt.Sprint("_UID=", user)}}
	}
	if exists("/var/log/maillog") {
		return Place{Files: []string{"/var/log/maillog"}}
	}
	return Place{Files: []string{"/var/log/mail.log"}}
}

var facilities = map[string]int{
	"user": 1, "mail": 2, "daemon": 3, "auth": 4, "authpriv": 10,
	"local0": 16, "local1": 17, "local2": 18, "local3": 19, "local4": 20, "local5": 21, "local6": 22, "local7": 23,
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// source is one file, or the journal.
type source interface {
	read(each func(line string)) error
	close()
}

// Tail follows a log. It is for one goroutine.
type Tail struct{ sources []source }

// Open begins at the end of a log.
func Open(p Place) (*Tail, error) {
	t := new(Tail)
	for _, path := range p.Files {
		f, err := openFile(path)
		if err != nil {
			t.Close()
			return nil, err
		}
		t.sources = append(t.sources, f)
	}
	if len(p.Journal) > 0 {
		j, err := openJournal(p.Journal)
		if err != nil {
			t.Close()
			return nil, err
		}
		t.sources = append(t.sources, j)
	}
	return t, nil
}

// Read calls each for the whole lines since its last call. It does not wait. If a file has grown by megabytes,
// it leaves out the older lines. Lines of the journal have the form of syslog's files.
func (t *Tail) Read(each func(line string)) (err error) {
	for _, s := range t.sources {
		err = errors.Join(err, s.read(each))
	}
	return err
}

// Close ends the tail.
func (t *Tail) Close() {
	for _, s := range t.sources {
		s.close()
	}
}

// splitter cuts a stream into lines.
type splitter struct {
	buffer [longestLine]byte
	// kept is the length of the unfinished line in the buffer.
	kept int
	// skips is true while the beginning of the present line is lost. Its rest may be a client's text.
	skips bool
}

// readFrom reads until io.EOF, or mostAtOnce bytes.
func (s *splitter) readFrom(r io.Reader, each func(line string)) error {
	for total := 0; total < mostAtOnce; {
		n, err := r.Read(s.buffer[s.kept:])
		total += n
		rest := s.buffer[:s.kept+n]
		for {
			line, after, found := bytes.Cut(rest, []byte("\n"))
			if !found {
				break
			}
			if !s.skips {
				each(string(line))
			}
			rest, s.skips = after, false
		}
		if s.kept = copy(s.buffer[:], rest); s.kept == longestLine {
			s.kept, s.skips = 0, true
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil
}
