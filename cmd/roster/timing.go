package main

import (
	"errors"

	"github.com/spf13/cobra"

	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
)

// timingFlags choose the timeouts between members.
type timingFlags struct {
	profile   string
	roundTrip uint32
}

func (f *timingFlags) addTo(cmd *cobra.Command, profile, usage string) {
	cmd.Flags().StringVar(&f.profile, "profile", profile, usage)
	cmd.Flags().Uint32Var(&f.roundTrip, "round-trip", 0, "longest round trip between two members in `milliseconds`; only for the profile wan")
	offer(cmd, "profile", "lan", "wan", "relaxed")
}

// parse returns the profile. It is unspecified if the flags name none.
func (f *timingFlags) parse(cmd *cobra.Command) (profile v1.TimingProfile, err error) {
	if f.profile != "" {
		profile, err = raftnode.ParseProfile(f.profile)
	}
	if f.profile != "wan" && cmd.Flags().Changed("round-trip") {
		err = errors.Join(err, errors.New("--round-trip is for --profile wan alone"))
	}
	return profile, err
}
