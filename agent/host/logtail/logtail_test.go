package logtail

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

type fixture struct {
	*testing.T
	path string
	tail *Tail
}

func follow(t *testing.T, before string) fixture {
	f := fixture{T: t, path: filepath.Join(t.TempDir(), "log")}
	f.write(f.path, before)
	var err error
	f.tail, err = Open(Place{Files: []string{f.path}})
	f.must(err)
	t.Cleanup(f.tail.Close)
	return f
}

func (f fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f fixture) write(path, text string) {
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	f.must(err)
	_, err = file.WriteString(text)
	f.must(err)
	f.must(file.Close())
}

func (f fixture) read() (lines []string) {
	f.must(f.tail.Read(func(line string) { lines = append(lines, line) }))
	return lines
}

func (f fixture) reads(want ...string) {
	f.Helper()
	if got := f.read(); !slices.Equal(got, want) {
		f.Fatalf("got %.40q, want %q", got, want)
	}
}

func TestOnlyNewAndWholeLinesAreRead(t *testing.T) {
	f := follow(t, "old\nbegun")
	f.write(f.path, " earlier\none\ntw")
	f.reads("one")
	f.write(f.path, "o\n"+strings.Repeat("x", longestLine)+"the rest of a long line\nthree\n")
	f.reads("two", "three")
	f.reads()
}

func TestARotationLosesNoLine(t *testing.T) {
	f := follow(t, "old\n")
	f.must(os.Rename(f.path, f.path+".1"))
	f.write(f.path+".1", "one\n")
	f.reads("one")
	f.write(f.path, "")
	f.reads()
	f.write(f.path+".1", "two\n") // the daemon has not opened the new file yet
	f.write(f.path, "three\n")
	f.reads("two", "three")
	f.must(os.Truncate(f.path, 0))
	f.write(f.path, "four\n")
	f.reads("four")
}

func TestAReaderThatIsFarBehindGetsTheNewestLines(t *testing.T) {
	f := follow(t, "")
	line := strings.Repeat("x", 998)
	f.write(f.path, strings.Repeat(line+"\n", 3*mostAtOnce/len(line))+"last\n")
	got := append(f.read(), f.read()...)
	if len(got) > mostAtOnce/len(line)+1 || got[0] != line || got[len(got)-1] != "last" {
		t.Errorf("got %d lines, from %.20q to %.20q", len(got), got[0], got[len(got)-1])
	}
}

func TestAPipeIsNotRead(t *testing.T) {
	from, to, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = from.Close(), to.Close() }()
	if _, err := Open(Place{Files: []string{fmt.Sprint("/proc/self/fd/", to.Fd())}}); err == nil {
		t.Error("it was opened")
	}
}
