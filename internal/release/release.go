// Package release owns the list of releases, and the version of a build that follows them.
// Scripts read the same files. It must not depend on git tags, which a copy of the repository
// may lack.
package release

import (
	_ "embed"
	"fmt"
	"strings"
)

// Release is a released commit.
type Release struct {
	Version string
	// Schema is the newest schema that the release reads.
	Schema int
	Commit string
}

// list has the version, schema and commit of a release on each line, oldest first.
//
//go:embed releases.txt
var list string

// All returns the releases, oldest first.
func All() (all []Release) {
	for line := range strings.Lines(list) {
		var r Release
		if _, err := fmt.Sscan(line, &r.Version, &r.Schema, &r.Commit); err != nil {
			panic(fmt.Sprintf("releases.txt has the line %q: %v", line, err))
		}
		all = append(all, r)
	}
	return all
}

// Newest returns the last release.
func Newest() Release {
	all := All()
	return all[len(all)-1]
}
