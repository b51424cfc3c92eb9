package handover

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/internal/slice"
)

// Two hosts often have the same name for a table or a file, and other content. This file reads that content.
// Tables in a database cannot be listed, so these are compared by name.

var (
	localTable = regexp.MustCompile(`\b(hash|btree|lmdb|cdb|texthash|regexp|pcre|cidr):(/[^\s,{}]+)`)
	// trustSetting matches the settings that name files or a folder with authorities.
	trustSetting = regexp.MustCompile(`_tls_(CAfile|CApath|trust_anchor_file)$`)
)

// unreadable stands for the content of a file that Postfix cannot use either.
const unreadable = "unreadable"

// contents returns a digest of the files that each of the settings names.
func (r deliveryReader) contents(ctx context.Context, c client, settings []string) (map[string]string, error) {
	all := make(map[string]string)
	for _, name := range settings {
		files := localTable.FindAllStringSubmatch(c.values[name], -1)
		if trustSetting.MatchString(name) {
			files = slice.Map(wordsOf(c.values[name]), func(path string) []string { return []string{path, "", path} })
		}
		for _, file := range files {
			sum, err := r.lookups.Get(ctx, time.Now().Truncate(lookupsLast).String(), file[0], func() (string, error) {
				return digest(r.content(ctx, file[1], file[2])), ctx.Err()
			})
			if err != nil {
				return nil, err
			}
			all[name] += sum
		}
	}
	return all, nil
}

// content returns what Postfix reads from a table of some type, or from a file or folder without a type.
func (r deliveryReader) content(ctx context.Context, tableType, path string) string {
	if slices.Contains([]string{"hash", "btree", "lmdb"}, tableType) { // its source may be newer than its index
		entries, err := r.postfix.Tool(ctx, "postmap", "-s", tableType+":"+path)
		if err != nil {
			return unreadable
		}
		return strings.Join(slices.Sorted(strings.Lines(entries)), "")
	}
	if authorities, err := os.ReadDir(path); err == nil { // their names are hashes of their subjects
		return strings.Join(slice.Filter(slice.Map(authorities, os.DirEntry.Name), hashedName.MatchString), " ")
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return unreadable
	}
	return comment.ReplaceAllString(string(text), "")
}

var (
	hashedName = regexp.MustCompile(`^[0-9a-f]{8}\.\d+$`)
	comment    = regexp.MustCompile(`(?m)^\s*#.*$`)
)
