package loadfile

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"regexp"

	"roster/proto/textfile"
)

// maxLine is the length of the longest line of a table.
const maxLine = 1 << 20

var jsonStart = regexp.MustCompile(`^\s*(\{\s*("|$)|\[\s*[{\]])`)

// formatOf finds the kind of a file.
func formatOf(source []byte, stopped func() error) (format, error) {
	switch {
	case len(source) > MaxBytes:
		return format{}, fault(0, "export a shorter time, or fewer metrics", "the file is larger than %d MiB", MaxBytes>>20)
	case bytes.HasPrefix(source, []byte("PK\x03\x04")), bytes.HasPrefix(source, []byte("\xd0\xcf\x11\xe0")):
		return format{}, fault(0, "save it as CSV", "this is a workbook")
	case bytes.HasPrefix(source, []byte("\x1f\x8b")):
		return format{}, fault(0, "unpack it with gunzip", "the file is compressed")
	}
	text, err := textfile.Decode(source)
	if bad, is := errors.AsType[*textfile.Error](err); is {
		return format{}, fault(bad.Line, textfile.Fix+`; spreadsheets call that "CSV UTF-8"`, "%s", bad.Cause)
	}
	open := func() io.Reader { return stoppable{bytes.NewReader(text), stopped} }
	if jsonStart.Match(text) {
		return format{func(take func(entry) error) error { return readAnswers(open(), take) }, true}, nil
	}
	h, err := findHeader(newLines(open()))
	// Programs that separate with commas write decimal points.
	return format{func(take func(entry) error) error { return h.readRows(newLines(open()), take) }, h.separator == ','}, err
}

// stoppable is a reader that fails when stopped returns an error.
type stoppable struct {
	from    io.Reader
	stopped func() error
}

func (s stoppable) Read(p []byte) (int, error) {
	if err := s.stopped(); err != nil {
		return 0, err
	}
	return s.from.Read(p)
}

// lines reads text with any line ends. Its Read returns the rest of the text with plain ones.
type lines struct {
	*bufio.Scanner
	unread bytes.Buffer
}

func newLines(text io.Reader) *lines {
	l := &lines{Scanner: bufio.NewScanner(text)}
	l.Buffer(nil, maxLine)
	l.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		if at := bytes.IndexAny(data, "\r\n"); at >= 0 && at+1 < len(data) && data[at] == '\r' && data[at+1] != '\n' {
			return at + 1, data[:at], nil
		}
		return bufio.ScanLines(data, atEOF)
	})
	return l
}

// line returns the present line without the marks that joined files have.
func (l *lines) line() []byte { return bytes.Trim(l.Bytes(), "\ufeff\x1a") }

func (l *lines) Read(p []byte) (int, error) {
	if l.unread.Len() == 0 {
		if !l.Scan() {
			return 0, cmp.Or(l.Err(), io.EOF)
		}
		l.unread.Write(l.line())
		l.unread.WriteByte('\n')
	}
	return l.unread.Read(p)
}
