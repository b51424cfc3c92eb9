package envelope

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"roster/agent/health/check"
	"roster/agent/health/probe"
	"roster/internal/health/checkpart"
	"roster/internal/mail/mailclient"
	"roster/internal/mail/smtpreply"
	v1 "roster/proto/roster/v1"
)

// result is that of one session.
type result struct {
	// err is as for checkpart.Part.Try.
	err     error
	greeted bool
	// recipient is the one that the session has named, in lower case, or empty.
	recipient string
	// reply and meaning are those of a refusal.
	reply   string
	meaning smtpreply.Meaning
	// isLate means that the server has not answered a command in time.
	isLate bool
}

const useRealAddress = "write a user's address as `recipient` under `check`"

// converse runs one session.
func converse(ctx context.Context, prober *probe.Prober, e *v1.Endpoint, to Advice) result {
	ctx, cancel := context.WithTimeout(ctx, probe.PatientTimeout+answerWithin)
	defer cancel()
	limit := time.AfterFunc(probe.PatientTimeout, cancel)
	defer limit.Stop()
	s, err := prober.Open(ctx, e)
	if err != nil {
		return withoutGreeting(e, err)
	}
	defer s.Close()
	limit.Reset(answerWithin)

	hello := "EHLO "
	if e.GetService() == lmtp {
		hello = "LHLO "
	}
	if _, err := s.Ask(hello + cmp.Or(to.Hello, probe.HelloName)); err != nil {
		return judge(e, smtpreply.Hello, err)
	}
	if to.onlyGreets {
		return result{greeted: true}
	}
	if _, err := s.Ask("MAIL FROM:<>"); err != nil {
		return judge(e, smtpreply.Sender, err)
	}
	if to.Forbidden != nil {
		return result{greeted: true, err: checkpart.Partly("port %d takes a sender; a recipient is not tried: %v", e.GetPort(), to.Forbidden)}
	}
	r := nameRecipient(s, e, to)
	r.recipient = strings.ToLower(to.Recipient)
	return r
}

func nameRecipient(s *probe.Session, e *v1.Endpoint, to Advice) result {
	if _, err := s.Ask("RCPT TO:<" + to.Recipient + ">"); err != nil {
		if refusal, is := errors.AsType[*probe.AnswerError](err); is { // the spelling may vary, and a report must not
			refusal.Answer = strings.ReplaceAll(refusal.Answer, to.Recipient, strings.ToLower(to.Recipient))
		}
		return judge(e, smtpreply.Recipient, err)
	}
	if to.Untried != "" {
		return result{greeted: true, err: checkpart.Partly("port %d takes %s, but %s; fix: %s", e.GetPort(), strings.ToLower(to.Recipient), to.Untried, useRealAddress)}
	}
	return result{greeted: true}
}

// withoutGreeting returns the result of a session that did not begin. The probe judges that, unless the
// server has answered.
func withoutGreeting(e *v1.Endpoint, err error) result {
	r := result{err: checkpart.NotTried("%v", err)}
	if refusal, is := errors.AsType[*mailclient.Refusal](err); is {
		r.reply, r.meaning = refusal.LastLine, smtpreply.Of(smtpreply.Greeting, refusal.LastLine)
	}
	if r.greeted = greetsWithFailure(err); r.greeted {
		r.err = fmt.Errorf("%w: port %d greets with %q", check.ErrUnhealthy, e.GetPort(), r.reply)
	}
	return r
}

// greetsWithFailure reports whether a server has said that it is not available for any client now.
func greetsWithFailure(err error) bool {
	refusal, is := errors.AsType[*mailclient.Refusal](err)
	if !is || refusal.Command != "" || !strings.HasPrefix(refusal.LastLine, "421") {
		return false
	}
	return smtpreply.Of(smtpreply.Greeting, refusal.LastLine) == smtpreply.ServerFails
}

// judge returns the result of a session in which a command has failed.
func judge(e *v1.Endpoint, step smtpreply.Step, err error) result {
	r := result{greeted: true, meaning: smtpreply.ServerFails} // it is silent, or has closed the connection
	r.isLate = errors.Is(err, probe.ErrTimeout)
	if refusal, is := errors.AsType[*probe.AnswerError](err); is {
		r.reply, r.meaning = refusal.Answer, smtpreply.Of(step, refusal.Answer)
		err = fmt.Errorf("%s gets %q", refusal.Command, refusal.Answer)
	}
	switch {
	case r.meaning == smtpreply.ServerFails:
		r.err = fmt.Errorf("%w: port %d: %w", check.ErrUnhealthy, e.GetPort(), err)
	case step != smtpreply.Recipient:
		r.err = checkpart.NotTried("port %d needs a login, or refuses the agent: %v", e.GetPort(), err)
	case r.meaning == smtpreply.AddressRefused && e.GetService() != lmtp:
		r.err = checkpart.Partly("port %d looks the recipient up, and refuses it, so later policies are not tried; fix: %s", e.GetPort(), useRealAddress)
	case r.meaning == smtpreply.CallerRefused, r.meaning == smtpreply.Limited:
		r.err = checkpart.Partly("port %d takes a sender; a recipient is not tried, since it needs a login or is refused: %v", e.GetPort(), err)
	}
	return r
}
