package dovecot

import (
	"context"
	"regexp"
	"strconv"
	"sync"
	"time"

	"roster/agent/host/hosttool"
)

// logins follows how many mail processes Dovecot has started. It starts one only after a login.
type logins struct {
	mu sync.Mutex
	// total is the number at the last look, and looked is the time of that look.
	total  int
	looked time.Time
	// served is the time of the last look that a login has followed.
	served time.Time
}

var processTotal = regexp.MustCompile(`(?m)^process_total: (\d+)$`)

// LastServed implements mailserver.Witness.
func (s *Server) LastServed(ctx context.Context) time.Time {
	l := &s.logins
	l.mu.Lock()
	defer l.mu.Unlock()
	began := time.Now()
	argv := s.conf().Tool("doveadm", "-f", "pager", "service", "status", "imap", "pop3")
	text, err := hosttool.With(s.daemon.Runner())(ctx, argv...)
	if err != nil {
		return l.served
	}
	total := 0
	for _, match := range processTotal.FindAllStringSubmatch(text, -1) {
		count, _ := strconv.Atoi(match[1]) // it has only digits
		total += count
	}
	if !l.looked.IsZero() && total > l.total {
		l.served = l.looked
	}
	l.total, l.looked = total, began
	return l.served
}
