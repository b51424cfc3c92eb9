package local

import (
	"context"
	"strings"

	"roster/agent/daemon/command"
	"roster/agent/watch/versions"
)

// Series names the versions of Stalwart that can share a store. It is empty if the version is unknown.
type Series string

// Series, as package versions names them. Roster drives the last two.
const (
	V015 Series = "0.15"
	V016 Series = "0.16"
	V1   Series = "1.0"
)

// SeriesOf returns the series of a version.
func SeriesOf(version string) Series { return Series(versions.Series(version)) }

// IsRetired reports whether a series is older than those that Roster drives.
func (s Series) IsRetired() bool { return s != V016 && strings.HasPrefix(string(s), "0.") }

// Version returns the version of a process, or that of the program on disk if p is zero. It is "" if the
// program is not on this host, or does not answer.
func (st *Stalwart) Version(ctx context.Context, p Process) string {
	return versions.Of(ctx, versions.Config{
		Runner:  command.Runner{Spec: st.Spec, Env: st.Config.GetEnv()},
		Command: []string{versions.Placeholder, "--version"},
		Program: st.Config.GetProgram(),
		RunAs:   st.RunAsUser,
	}, p.ID)
}
