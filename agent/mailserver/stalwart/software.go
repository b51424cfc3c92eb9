package stalwart

import (
	"cmp"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/local"
)

// Software implements daemon.Describer.
func (f *Foreign) Software() daemon.Software {
	return daemon.Software{
		Name: "stalwart", Program: cmp.Or(f.d.local.Config.GetProgram(), "stalwart"), VersionFlag: "--version", ConfigFile: f.d.local.Config.GetConfig(),
		NeedsPermit: true, GoodbyeAtStop: "imap", AwaitsDeliveries: true, KnownSeries: []string{string(local.V016), string(local.V1)},
	}
}

// Software implements daemon.Describer. Unlike a Foreign, the driver has read Stalwart's config.
func (d *Driver) Software() daemon.Software {
	s := (&Foreign{d: d}).Software()
	s.Own, s.Env, s.KeepsBans = true, d.local.Config.GetEnv(), true
	s.RunAs, s.NeedsPermit = d.local.RunAsUser, d.local.Facts.SharedStore
	return s
}
