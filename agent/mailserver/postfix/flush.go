package postfix

import (
	"context"
	"fmt"

	"roster/agent/mailserver/postfix/postconf"
	"roster/internal/diagnosis"
)

// flushCommand is the preset's `flush_queue`.
func (s *Server) flushCommand() []string { return []string{"postqueue", "-c", s.conf().Folder(), "-f"} }

// mayFlush returns an error if Postfix was told to keep mail, for example because the host is on a
// blocklist. A flush overrides defer_transports, and cannot leave out a transport.
func (s *Server) mayFlush(ctx context.Context) error {
	manager, err := s.managerSettings(ctx)
	if err != nil {
		return fmt.Errorf("it is unknown whether Postfix must keep some mail: %w", err)
	}
	if deferred := manager["defer_transports"]; deferred != "" {
		return diagnosis.Errorf("Postfix keeps mail because of `defer_transports = %s`; "+
			"fix: move the mail with `roster queue move`, or remove that setting and reload Postfix", deferred)
	}
	return nil
}

// managerSettings returns the settings as the queue manager sees them.
func (s *Server) managerSettings(ctx context.Context) (postconf.Values, error) {
	services, err := s.conf().Services(ctx)
	if err != nil {
		return nil, err
	}
	manager := services.Find("qmgr", "unix")
	if manager.Name == "" {
		manager = services.Find("qmgr", "fifo")
	}
	return s.conf().Of(ctx, manager)
}
