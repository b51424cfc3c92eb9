package dovecot

import (
	"context"
	"strings"

	filev1 "roster/proto/roster/file/v1"
)

// usualConfig is among the config files of the preset.
const usualConfig = "/etc/dovecot/dovecot.conf"

// CompletePreset implements mailserver.Completer.
func (s *Server) CompletePreset(own *filev1.DaemonConfig) {
	d, config := s.daemon.Config, s.conf().Config()
	if config != "" && config != usualConfig && len(own.GetConfigFiles()) == 0 {
		d.ConfigFiles = []string{config}
	}
}

// ListensIn implements mailserver.SocketOwner.
func (s *Server) ListensIn(ctx context.Context, folder string) bool {
	written, _ := s.conf().Written(ctx) // a Dovecot with an invalid config has no sockets
	for _, service := range written.Each("service") {
		for _, listener := range service.Each("unix_listener") {
			if strings.HasPrefix(listener.Name, folder+"/") {
				return true
			}
		}
	}
	return false
}
