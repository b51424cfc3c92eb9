package render

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// isMounted reports whether a process may have the file as a mount of its own, as containers have
// their configs. Such a process keeps the old file after a rename. Only the names are compared,
// since the folders differ in each container.
func isMounted(path string) bool {
	name := "/" + strings.ReplaceAll(filepath.Base(path), " ", `\040`)
	processes, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	seen := make(map[string]bool)
	for _, process := range processes {
		if namespace, err := os.Readlink(process + "/ns/mnt"); err == nil {
			if seen[namespace] {
				continue
			}
			seen[namespace] = true
		}
		mounts, _ := os.ReadFile(process + "/mountinfo") // the process may have ended
		if strings.Contains(string(mounts), name+" ") {
			return true
		}
	}
	return false
}

// overwrite changes a file in place. The file is never empty.
func overwrite(path string, text []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	if _, err = file.Write(text); err == nil {
		err = errors.Join(file.Truncate(int64(len(text))), file.Sync())
	}
	return errors.Join(err, file.Close())
}
