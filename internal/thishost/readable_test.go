package thishost

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestAFileIsReadableByAllOnlyIfItsFoldersAllowThat(t *testing.T) {
	for _, c := range []struct {
		folder, file os.FileMode
		want         bool
	}{{0o755, 0o644, true}, {0o711, 0o604, true}, {0o755, 0o640, false}, {0o750, 0o644, false}} {
		dir := t.TempDir()
		file, link := filepath.Join(dir, "key"), filepath.Join(t.TempDir(), "link")
		err := errors.Join(os.WriteFile(file, nil, 0o600), os.Symlink(file, link),
			os.Chmod(filepath.Dir(dir), 0o755), os.Chmod(dir, c.folder), os.Chmod(file, c.file))
		if err != nil {
			t.Fatal(err)
		}
		if ReadableByAll(file) != c.want || ReadableByAll(link) != c.want {
			t.Errorf("mode %v in a folder with %v: want %v", c.file, c.folder, c.want)
		}
	}
}
