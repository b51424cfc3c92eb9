package envelope

import (
	"context"
	"errors"
	"time"

	"roster/agent/health/check"
	"roster/internal/health/checkpart"
	"roster/internal/mail/smtpreply"
)

// An envelope has effects: the server may ask a database, or report a refusal to its postmaster. This file
// decides when an attempt sends one. Otherwise the attempt only greets, and the last result stands.

const (
	// A server may report each of its failures. So once one has lasted for quickRetriesFor, the pause between
	// envelopes grows by a tenth of the further time, up to longestPause.
	quickRetriesFor = 2 * time.Minute
	longestPause    = time.Minute
	// refusalLasts is how long a refusal that the server reports is not repeated without a cause.
	refusalLasts = 24 * time.Hour
)

func (p *port) noteWhole(r result) {
	p.whole = r
	switch {
	case !errors.Is(r.err, check.ErrUnhealthy):
		p.failsSince = time.Time{}
	case p.failsSince.IsZero():
		p.failsSince = time.Now()
	}
}

// envelopeIsDue reports whether a session names a sender and a recipient. For a milter, Postfix looks even the null
// sender up.
//
// An idle Postfix closes its connections to an SQL server, and so never notices a restart of that server.
// If it does notice one, it refuses all mail for a minute. A lookup during the restart can also crash Dovecot.
// So with SQL the check follows the clients, who have the same effects.
func (p *port) envelopeIsDue(ctx context.Context, to Advice, attempt checkpart.Attempt) bool {
	if attempt.LastClient == nil || !p.whole.greeted || to.Stamp != p.stamp {
		return true
	}
	service, fails := p.cfg.Service.GetName(), !p.failsSince.IsZero()
	earlierClient := p.lastClient
	p.lastClient = attempt.LastClient(service)
	switch {
	case fails && time.Since(p.began) < min((time.Since(p.failsSince)-quickRetriesFor)/10, longestPause):
		return false
	case !fails && to.ReportsRefusals && p.ofFirst.meaning != smtpreply.Accepted:
		return p.cameInVain(ctx, earlierClient) || time.Since(p.began) > refusalLasts
	case !to.AsksSQL:
		return true
	}
	mayHaveRecovered := fails && !attempt.FailsBeside(service, checkpart.Envelope)
	return p.lastClient.After(p.began) || mayHaveRecovered
}

// cameInVain reports whether a client has come since the last envelope, while no mail arrived. The server has
// probably reported that client too. The time must be some seconds old, since the agent sees a message late.
func (p *port) cameInVain(ctx context.Context, client time.Time) bool {
	var message time.Time
	if p.cfg.Witness != nil {
		message = p.cfg.Witness.LastServed(ctx)
	}
	return client.After(p.began) && client.Sub(message) > mailFlowsFor
}
