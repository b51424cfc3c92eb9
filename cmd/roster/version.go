package main

import (
	"runtime"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent"
	"roster/fsm"
	filev1 "roster/proto/roster/file/v1"
)

// The linker sets these in releases. Other builds take the commit from Go's
// build information.
var (
	version    = ""
	commit     = ""
	commitTime = "" // RFC 3339
)

// build describes this program.
func build() *filev1.Build {
	b := &filev1.Build{
		Version: version, Commit: commit,
		GoVersion: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH, Schema: fsm.Schema,
		AgentCapability: agent.Capability,
	}
	made, modified := commitTime, false
	if info, ok := debug.ReadBuildInfo(); ok && commit == "" {
		for _, setting := range info.Settings {
			switch setting.Key {
			case "vcs.revision":
				b.Commit = setting.Value
			case "vcs.time":
				made = setting.Value
			case "vcs.modified":
				modified = setting.Value == "true"
			}
		}
	}
	if at, err := time.Parse(time.RFC3339, made); err == nil {
		b.CommitTime = timestamppb.New(at)
	}
	if b.GetVersion() == "" {
		b.Version = "devel"
		if b.GetCommit() != "" {
			b.Version += "-" + b.GetCommit()[:min(12, len(b.GetCommit()))]
		}
		if modified {
			b.Version += "-modified"
		}
	}
	return b
}

// buildVersion returns the release version, or the commit of the build.
func buildVersion() string { return build().GetVersion() }

func newVersion(sh *shell) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version of this binary and how it was built",
		RunE: func(*cobra.Command, []string) error {
			b := build()
			return sh.printResult(b, "roster %s\n  commit  %s\n  built   with %s for %s\n  schema  %d\n  agent   capability %d",
				b.GetVersion(), commitOf(b), b.GetGoVersion(), b.GetPlatform(), b.GetSchema(), b.GetAgentCapability())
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
