package preset

import (
	"roster/agent/mailserver"
	"roster/agent/mailserver/dovecot"
	"roster/agent/mailserver/known"
	"roster/agent/mailserver/postfix"
	filev1 "roster/proto/roster/file/v1"
)

// PostfixFolder returns the config folder of a daemon with the preset postfix, and "" for others.
func PostfixFolder(d *filev1.DaemonConfig) string {
	return postfix.Folder(d)
}

// Needs returns those of the host's daemons that d uses: the Dovecot or Cyrus with which
// a Postfix checks logins or delivers mail. It asks the programs for their settings. If
// Postfix does not answer, Needs assumes that it uses them.
func Needs(d *filev1.DaemonConfig, all []*filev1.DaemonConfig) []*filev1.DaemonConfig {
	return known.Needs(d, all)
}

// DovecotTool returns the command that runs doveadm or doveconf for a daemon.
func DovecotTool(d *filev1.DaemonConfig, tool string, args ...string) []string {
	return dovecot.New(mailserver.Daemon{Config: d}).Tool(tool, args...)
}

// Executables returns how the name of a daemon's executable may begin. It is empty without a preset.
func Executables(d *filev1.DaemonConfig) []string { return known.Home(d).Executables }
