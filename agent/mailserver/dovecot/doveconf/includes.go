package doveconf

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/host/hosttool"
)

// includes knows what each config file includes. It reads a file again only after a change.
type includes struct {
	mu    sync.Mutex
	files map[string]configFile
}

type configFile struct {
	stamp    string
	patterns []string
}

// stamp returns the stamps of a config file and of all that it includes.
func (in *includes) stamp(config string) string {
	in.mu.Lock()
	defer in.mu.Unlock()
	var all strings.Builder
	seen := make(map[string]configFile)
	for paths := []string{config}; len(paths) > 0; paths = paths[1:] {
		path := paths[0]
		if _, again := seen[path]; again {
			continue
		}
		file := in.files[path]
		if stamp := hosttool.Stamp(path); stamp != file.stamp {
			file = configFile{stamp, patternsIn(path)}
		}
		seen[path] = file
		all.WriteString(file.stamp)
		for _, pattern := range file.patterns {
			included, _ := filepath.Glob(pattern) // doveconf reports the error
			paths = slices.Concat(paths, included)
		}
	}
	in.files = seen
	return all.String()
}

// edited returns the last change of the files that stamp has found.
func (in *includes) edited(ignored []string) (last time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	var paths []string
	for path, file := range in.files {
		if !slices.Contains(ignored, path) {
			paths = append(paths, path)
		}
		for _, pattern := range file.patterns {
			if _, isFile := in.files[pattern]; !isFile {
				paths = append(paths, filepath.Dir(pattern)) // only its folder shows that a file was removed
			}
		}
	}
	for _, path := range paths {
		for _, stat := range []func(string, *unix.Stat_t) error{unix.Stat, unix.Lstat} {
			var st unix.Stat_t
			if stat(path, &st) == nil && time.Unix(st.Ctim.Unix()).After(last) {
				last = time.Unix(st.Ctim.Unix())
			}
		}
	}
	return last
}

var includeLine = regexp.MustCompile(`(?m)^\s*!include(?:_try)?\s+"?([^\s"]+)`)

func patternsIn(path string) (patterns []string) {
	text, _ := os.ReadFile(path) // doveconf reports the error
	for _, match := range includeLine.FindAllStringSubmatch(string(text), -1) {
		pattern := match[1]
		if !filepath.IsAbs(pattern) {
			pattern = filepath.Join(filepath.Dir(path), pattern)
		}
		patterns = append(patterns, pattern)
	}
	return patterns
}
