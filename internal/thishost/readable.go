package thishost

import (
	"os"
	"path/filepath"
)

// ReadableByAll reports whether every account of the host can read a file. A folder above the file may prevent that.
func ReadableByAll(path string) bool {
	if !grantsAll(path, 0o004) {
		return false
	}
	path, err := filepath.Abs(path)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil {
		return false
	}
	for path != "/" {
		if path = filepath.Dir(path); !grantsAll(path, 0o001) {
			return false
		}
	}
	return true
}

func grantsAll(path string, right os.FileMode) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode()&right != 0
}
