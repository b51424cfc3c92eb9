package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// checkOnlyFile checks a file, and that no temporary file is left beside it.
func checkOnlyFile(t *testing.T, path, content string, mode fs.FileMode) {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	info, err := os.Stat(path)
	must(t, err)
	all, err := os.ReadDir(filepath.Dir(path))
	must(t, err)
	if string(text) != content || info.Mode() != mode || len(all) != 1 {
		t.Errorf("the file has %q and mode %v, and its folder has %v", text, info.Mode(), all)
	}
}

func TestTheTemporaryFileIsBesideTheTargetAndMatchesNoPatternForIt(t *testing.T) {
	dir := t.TempDir()
	file, err := Begin(filepath.Join(dir, "a.conf"), 0o644)
	must(t, err)
	defer func() { must(t, file.Cleanup()) }()
	if filepath.Dir(file.Name()) != dir {
		t.Errorf("the temporary file is %s", file.Name())
	}
	for _, pattern := range []string{"*.conf", "a*"} {
		if found, _ := filepath.Glob(filepath.Join(dir, pattern)); len(found) > 0 {
			t.Errorf("%s matches %v", pattern, found)
		}
	}
}

func TestOnlyAPublicFileIgnoresTheUmask(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o077))
	private, public := filepath.Join(t.TempDir(), "a"), filepath.Join(t.TempDir(), "a")
	must(t, Write(private, []byte("x"), 0o644))
	checkOnlyFile(t, private, "x", 0o600)
	must(t, WritePublic(public, []byte("x")))
	checkOnlyFile(t, public, "x", 0o644)
}

func TestAReplacedFileKeepsItsMode(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a")
	must(t, WriteNew(path, []byte("old"), 0o640))
	must(t, Write(path, []byte("new"), 0o644))
	checkOnlyFile(t, path, "new", 0o640)
}

func TestANewFileReplacesNothing(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a")
	must(t, WriteNew(path, []byte("old"), 0o600))
	if err := WriteNew(path, []byte("new"), 0o644); !errors.Is(err, fs.ErrExist) {
		t.Errorf("have %v", err)
	}
	checkOnlyFile(t, path, "old", 0o600)
}
