package postfix

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strings"

	"roster/agent/daemon/command"
	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/mailserver/postfix/resolver"
)

// retrier implements queue.Retrier. `postqueue -i` leaves held mail alone. But it overrides defer_transports,
// and it tries all waiting recipients of the message. So the retrier first asks Postfix for the hop of each.
type retrier struct {
	server *Server
	runner command.Runner
}

// Retry implements queue.Retrier.
func (r retrier) Retry(ctx context.Context, id string) (retried bool, _ error) {
	e, err := r.envelope(ctx, id)
	if err != nil {
		return false, err
	}
	if len(e.waiting) == 0 || e.filter != "" || e.redirected {
		return false, nil
	}
	if may, err := r.mayRetry(ctx, e); !may {
		return false, err
	}
	_, err = r.runner.Output(ctx, []string{"postqueue", "-c", r.server.conf().Folder(), "-i", id})
	return err == nil, err
}

// envelope returns zero for a message that has left.
func (r retrier) envelope(ctx context.Context, id string) (e queuedEnvelope, _ error) {
	var output strings.Builder
	argv := []string{"postcat", "-c", r.server.conf().Folder(), "-eq", id}
	problems, err := r.runner.OutputOf(ctx, argv, func(cmd *exec.Cmd) { cmd.Stdout = &output })
	if err != nil && !strings.Contains(problems, "No such file") {
		return e, err
	}
	if all := parseEnvelopes(output.String(), nil); len(all) == 1 {
		e = all[0]
	}
	return e, nil
}

// mayRetry reports whether each waiting recipient has a hop that may be retried.
func (r retrier) mayRetry(ctx context.Context, e queuedEnvelope) (bool, error) {
	services, err := r.server.conf().Services(ctx)
	if err != nil {
		return false, err
	}
	manager, err := r.server.managerSettings(ctx)
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, waysWithin)
	defer cancel()
	hops, err := resolver.Resolve(ctx, new(net.Dialer).DialContext, manager, e.sender, e.waiting)
	if err != nil {
		return false, fmt.Errorf("asking Postfix for its next hop: %w", err)
	}
	for _, hop := range hops {
		if !endsInMailbox(hop, services) || slices.Contains(manager.List("defer_transports"), hop.Transport) {
			return false, nil
		}
	}
	return true, nil
}

// endsInMailbox reports whether a hop gives mail to one of the site's mailbox servers. SMTP may lead to other
// people's servers, also for an own domain. And `local` repeats the delivery to all members of an alias.
func endsInMailbox(hop resolver.Hop, services postconf.Services) bool {
	program := services.Find(hop.Transport, "unix").Program
	return program == "lmtp" || program == "pipe" && hop.IsOwnDomain()
}
