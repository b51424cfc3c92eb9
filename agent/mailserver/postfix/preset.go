package postfix

import (
	"slices"

	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// CompletePreset implements mailserver.Completer.
func (s *Server) CompletePreset(own *filev1.DaemonConfig) {
	d, folder := s.daemon.Config, s.conf().Folder()
	if u := d.GetSystemd(); len(u.GetQueue()) > 0 && len(own.GetSystemd().GetQueue()) == 0 {
		u.Queue = s.inInstance(u.GetQueue()...)
	}
	if p := d.GetProcess(); len(p.GetQueue()) > 0 && len(own.GetProcess().GetQueue()) == 0 {
		p.Queue = s.inInstance(p.GetQueue()...)
	}
	if len(own.GetFlushQueue()) == 0 {
		d.FlushQueue = s.flushCommand()
	}
	if len(own.GetListQueue()) == 0 {
		d.ListQueue = []string{"postqueue", "-c", folder, "-j"}
	}
	if len(own.GetConfigFiles()) == 0 {
		d.ConfigFiles = s.conf().Files()
	}
	closesPorts := d.GetChangeMode() == v1.ChangeMode_CHANGE_MODE_GATE || len(d.GetProcess().GetApply())+len(d.GetSystemd().GetApply()) > 0
	if d.KeepRunning == nil && closesPorts && folder == mainInstance {
		d.KeepRunning = new(true)
	}
}

// inInstance returns a command in which Postfix's tools use this instance.
func (s *Server) inInstance(argv ...string) []string {
	if folder := s.conf().Folder(); folder != mainInstance {
		return slices.Concat([]string{"env", "MAIL_CONFIG=" + folder}, argv)
	}
	return argv
}
