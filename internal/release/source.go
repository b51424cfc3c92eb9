package release

import (
	_ "embed"
	"fmt"
	"runtime/debug"
	"time"
)

// Source is the commit from which a program was built.
type Source struct {
	// Commit is empty if it is not known.
	Commit string
	Time   time.Time
	// Modified is true if the tree had changes that were not committed.
	Modified bool
}

// exported is a placeholder, which `git archive` replaces with the commit and its Unix time.
//
//go:embed exported.txt
var exported string

// ThisSource returns the source of this program. `go run` and `go test` do not record the
// commit of a clone.
func ThisSource() (s Source) {
	var commit string
	var seconds int64
	if _, err := fmt.Sscan(exported, &commit, &seconds); err == nil {
		return Source{Commit: commit, Time: time.Unix(seconds, 0)}
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return s
	}
	for _, setting := range info.Settings {
		switch setting.Key {
		case "vcs.revision":
			s.Commit = setting.Value
		case "vcs.time":
			s.Time, _ = time.Parse(time.RFC3339, setting.Value) // Go writes this form
		case "vcs.modified":
			s.Modified = setting.Value == "true"
		}
	}
	return s
}

// Version returns the version of a build from this source, as scripts/version.sh does. It has
// the commit's time, because a shallow clone and an exported tree cannot count commits.
func (s Source) Version() string {
	version := Newest().Version
	if s.Commit == "" {
		return version + "+0.unknown"
	}
	version += fmt.Sprintf("+%s.g%.7s", s.Time.UTC().Format("20060102150405"), s.Commit)
	if s.Modified {
		version += ".modified"
	}
	return version
}
