package stalwart

import (
	"cmp"

	"roster/agent/daemon"
)

// Software implements daemon.Describer.
func (f *Foreign) Software() daemon.Software {
	return daemon.Software{
		Name: "stalwart", Program: cmp.Or(f.d.config.GetProgram(), "stalwart"), VersionFlag: "--version", ConfigFile: f.d.config.GetConfig(),
		NeedsPermit: true, GoodbyeAtStop: "imap",
	}
}

// Software implements daemon.Describer. Unlike a Foreign, the driver has read Stalwart's config.
func (d *Driver) Software() daemon.Software {
	s := (&Foreign{d: d}).Software()
	s.Own, s.Env, s.KeepsBans = true, d.config.GetEnv(), true
	s.NeedsPermit, s.ConfigSeries = d.facts.SharedStore, d.facts.Series()
	return s
}
