package probe

import (
	"context"
	"strings"
	"time"

	"roster/internal/mail/mailclient"
	"roster/internal/mail/service"
	v1 "roster/proto/roster/v1"
)

// ConfirmsMessages reports whether an endpoint speaks SMTP, LMTP or POP3, in which a client may
// wait for the answer that confirms a message. For a service with an unknown name, it looks at
// the port's number and at its greeting.
func (p *Prober) ConfirmsMessages(ctx context.Context, e *v1.Endpoint) (bool, error) {
	if traits := service.Of(e.GetService()); traits.Known {
		return traits.Confirms, nil
	}
	if service.ConfirmsAt(e.GetPort()) {
		return true, nil
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	dial := p.dial
	if e.GetTls() == v1.Tls_TLS_IMPLICIT {
		dial = p.dialTLS
	}
	s, err := dial(ctx, e)
	if err != nil {
		return false, classify(err)
	}
	defer s.disconnect()
	first, err := s.peek(ctx, 2*greetingWait)
	if mailclient.IsTimeout(err) && ctx.Err() == nil {
		return false, nil // the client speaks first
	} else if err != nil {
		return false, classify(err)
	}
	// An SMTP greeting begins with a number. One of POP3 begins with +OK or -ERR.
	if !strings.ContainsRune("245+-", rune(first)) {
		return false, nil
	}
	_ = s.conn.SetDeadline(time.Now().Add(goodbye))
	if _, err := s.conn.ReadLine(); err == nil && s.conn.WriteLine("QUIT") == nil {
		_, _ = s.conn.ReadLine() // servers count a connection that ends without a goodbye as an attack
	}
	return true, nil
}
