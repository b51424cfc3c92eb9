package main

import (
	"cmp"
	"runtime"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent"
	"roster/fsm"
	"roster/internal/release"
	filev1 "roster/proto/roster/file/v1"
)

// scripts/build.sh has the linker set these. Other builds ask the package release.
var (
	version    = ""
	commit     = ""
	commitTime = "" // RFC 3339
)

// build describes this program.
func build() *filev1.Build {
	source := release.ThisSource()
	if at, err := time.Parse(time.RFC3339, commitTime); err == nil {
		source = release.Source{Commit: commit, Time: at}
	}
	b := &filev1.Build{
		Version: cmp.Or(version, source.Version()), Commit: source.Commit,
		GoVersion: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH, Schema: fsm.Schema,
		AgentCapability: agent.Capability,
	}
	if !source.Time.IsZero() {
		b.CommitTime = timestamppb.New(source.Time)
	}
	return b
}

func buildVersion() string { return build().GetVersion() }

func newVersion(sh *shell) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version of this binary and how it was built",
		RunE: func(*cobra.Command, []string) error {
			b := build()
			return sh.printResult(b, "roster %s\n  commit  %s\n  built   with %s for %s\n  schema  %d",
				b.GetVersion(), commitOf(b), b.GetGoVersion(), b.GetPlatform(), b.GetSchema())
		},
	}
}

func commitOf(b *filev1.Build) string {
	switch {
	case b.GetCommit() == "":
		return "not known"
	case b.GetCommitTime() == nil:
		return b.GetCommit()
	default:
		return b.GetCommit() + " of " + b.GetCommitTime().AsTime().Format(time.RFC3339)
	}
}
