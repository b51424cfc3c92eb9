package doveconf

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// This file reads the files of databases, which doveconf does not print.

// ReadAll returns the text of the files that match a pattern. Dovecot itself reports one that is missing.
func ReadAll(pattern string) string {
	var all strings.Builder
	paths, _ := filepath.Glob(pattern)
	for _, path := range paths {
		text, _ := os.ReadFile(path)
		all.Write(append(text, '\n'))
	}
	return all.String()
}

var (
	continued = regexp.MustCompile(`\\[ \t]*\n`)
	comment   = regexp.MustCompile(`(?m)(^|[ \t])#.*`)
	included  = regexp.MustCompile(`(?m)^[ \t]*!include(_try)?[ \t]+\S+`)
)

// ReadFile reads a file such as dovecot-sql.conf.ext, and those that it includes itself.
func ReadFile(path string) map[string]string {
	text := included.ReplaceAllStringFunc(ReadAll(path), func(line string) string {
		pattern := strings.Fields(line)[1]
		if !filepath.IsAbs(pattern) {
			pattern = filepath.Join(filepath.Dir(path), pattern)
		}
		return ReadAll(pattern)
	})
	text = continued.ReplaceAllString(comment.ReplaceAllString(text, ""), " ")
	set := make(map[string]string)
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(line, "=")
		set[strings.TrimSpace(key)] = strings.TrimSpace(value)
	}
	return set
}
