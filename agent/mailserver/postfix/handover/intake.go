package handover

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"net/textproto"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"roster/internal/diagnosis"
)

// smtpdOptions make an smtpd queue a message as it is, as FILTER_README does for mail that has
// passed a filter. That process has no port, and the agent is its only client. It reads all
// commands at once and ends at the first error, so it takes all recipients or none.
var smtpdOptions = []string{
	"receive_override_options=no_address_mappings,no_header_body_checks,no_milters",
	"smtpd_milters=", "smtpd_milter_maps=", "smtpd_proxy_filter=", "smtpd_command_filter=", "local_header_rewrite_clients=",
	"mynetworks=static:all", "smtpd_relay_restrictions=permit_mynetworks,reject", "smtpd_authorized_xforward_hosts=static:all",
	"smtpd_client_restrictions=", "smtpd_helo_restrictions=", "smtpd_sender_restrictions=", "smtpd_recipient_restrictions=",
	"smtpd_end_of_data_restrictions=", "smtpd_reject_unlisted_sender=no", "smtpd_client_event_limit_exceptions=static:all",
	"smtpd_recipient_limit=1000000", "smtpd_sasl_auth_enable=no", "smtpd_upstream_proxy_protocol=",
	"smtpd_tls_security_level=none", "smtpd_tls_wrappermode=no", "smtpd_tls_req_ccert=no",
	"smtpd_discard_ehlo_keywords=", "smtpd_discard_ehlo_keyword_address_maps=", "strict_rfc821_envelopes=no", "strict_smtputf8=no",
	"disable_vrfy_command=no", "smtpd_junk_command_limit=1000000",
	"smtpd_hard_error_limit=1", "smtpd_forbid_unauth_pipelining=no", "smtpd_error_sleep_time=0", "notify_classes=", "soft_bounce=no",
}

var errNoAnswer = diagnosis.Errorf("smtpd ended without an answer; fix: see the log of Postfix")

// intake gives messages to the Postfix of this host.
type intake struct {
	postfix    Postfix
	settings   settings
	receipts   *receipts
	deliveries deliveryReader
}

func newIntake(ctx context.Context, p Postfix) (*intake, error) {
	settings, err := p.settings(ctx)
	if err != nil {
		return nil, err
	}
	receipts, err := openReceipts(filepath.Join(p.Runner.Spec.Dir, "queue-in"))
	reader := newDeliveryReader(p)
	p.Runner.Within = messageWithin
	return &intake{p, settings, receipts, reader}, err
}

// answer answers one request of a source, and reports whether Postfix has the message.
func (in *intake) answer(ctx context.Context, path string, o offer, content io.Reader) (taken bool, err error) {
	switch path {
	case pathProve:
		// The recipient makes smtpd connect to the services that write the queue.
		o.Recipients = []recipient{{Address: "postmaster@roster.invalid", Route: routeOut}}
		if err := in.try(ctx, o, commandsOf(o)); !errors.As(err, new(*Stay)) {
			return false, err
		}
		return false, nil
	case pathCheck:
		if err := in.fits(ctx, o); err != nil {
			return false, err
		}
		return false, in.try(ctx, o, questionsOf(o))
	case pathTake:
		if err := in.fits(ctx, o); err != nil {
			return false, err
		}
		return in.take(ctx, o, content)
	case pathTook:
		replies, err := in.receipts.read(o.Receipt)
		return queued(replies), err
	}
	return false, errors.New("it does not know the request " + path)
}

func (in *intake) fits(ctx context.Context, o offer) error {
	if o.Deliveries == nil {
		return errors.New("the offer does not say how its source would deliver the message")
	}
	routes, hops, err := in.settings.routes(ctx, in.postfix.dial, o.envelope)
	if err != nil {
		return err
	}
	if err := in.settings.fitsTarget(o.envelope, routes); err != nil {
		return err
	}
	own, err := in.deliveries.read(ctx, o.envelope, hops, o.Allowed)
	if err != nil {
		return err
	}
	return o.Deliveries.allowMove(own, o.envelope, o.Allowed)
}

// try gives Postfix commands for a message without its content.
func (in *intake) try(ctx context.Context, o offer, commands string) error {
	var replies strings.Builder
	err := in.smtpd(ctx, o, strings.NewReader(commands+"QUIT\r\n"), &replies)
	if err := cmp.Or(firstRefusal(replies.String()), err); err != nil || strings.Contains(replies.String(), "\n221 ") {
		return err
	}
	return errNoAnswer
}

// take gives Postfix a message. smtpd itself writes its replies to the receipt, so they are kept
// even if the agent is killed.
func (in *intake) take(ctx context.Context, o offer, content io.Reader) (bool, error) {
	receipt, err := in.receipts.create(o.Receipt)
	if err != nil {
		return false, err
	}
	input, writer := io.Pipe()
	written := make(chan struct{})
	go func() {
		defer close(written)
		writer.CloseWithError(writeMessage(writer, o, content))
	}()
	failed := in.smtpd(ctx, o, input, receipt)
	_ = input.Close()
	<-written
	_ = receipt.Close()
	replies, err := in.receipts.read(o.Receipt)
	if queued(replies) {
		return true, nil
	}
	return false, cmp.Or(err, firstRefusal(replies), failed, errNoAnswer)
}

func commandsOf(o offer) string {
	commands := []string{"EHLO " + cmp.Or(xtext(o.From), "localhost")}
	if o.Filter != "" {
		commands = append(commands, o.forwards()...)
	}
	commands = append(commands, o.commands(func(string) bool { return true })...)
	return strings.Join(commands, "\r\n") + "\r\n"
}

// questionsOf is commandsOf with VRFY in place of RCPT. smtpd checks both alike, but RCPT opens a
// queue file. Each one that is not delivered makes Postfix slow down all new mail (in_flow_delay).
func questionsOf(o offer) string {
	var questions strings.Builder
	for _, r := range o.Recipients {
		if questions.WriteString("VRFY " + path(r.Address)); o.UTF8 {
			questions.WriteString(" SMTPUTF8")
		}
		questions.WriteString("\r\n")
	}
	o.Recipients = nil
	return commandsOf(o) + questions.String()
}

// writeMessage writes the client's side of a session. It leaves out the last dot if content fails.
func writeMessage(to io.Writer, o offer, content io.Reader) error {
	out := bufio.NewWriter(to)
	_, _ = out.WriteString(commandsOf(o) + "DATA\r\n") // the next writes return the same error
	data := textproto.NewWriter(out).DotWriter()
	if _, err := io.Copy(data, content); err != nil {
		return err
	}
	if err := data.Close(); err != nil {
		return err
	}
	_, err := io.WriteString(to, "QUIT\r\n")
	return err
}

// smtpd runs one session of smtpd for a message, outside of master.cf.
func (in *intake) smtpd(ctx context.Context, o offer, input io.Reader, replies io.Writer) error {
	hold := ""
	if o.Hold {
		hold = "check_client_access static:HOLD"
	}
	options := slices.Concat(smtpdOptions, []string{
		"content_filter=" + o.Filter, "smtpd_data_restrictions=" + hold, "syslog_name=" + in.settings.main["syslog_name"] + "/roster-move",
	})
	// The target must have each mailbox, but need not know the users of other servers.
	if !slices.ContainsFunc(o.Recipients, func(r recipient) bool { return r.Route != routeOut }) {
		options = append(options, "smtpd_reject_unlisted_recipient=no")
	}
	argv := []string{filepath.Join(in.settings.main["daemon_directory"], "smtpd"), "-S", "-u"} // standard input, and Postfix's user
	for _, option := range options {
		argv = append(argv, "-o", option)
	}
	return in.postfix.run(ctx, argv, input, replies, "MAIL_CONFIG="+in.postfix.Conf.Folder())
}

var (
	accepted = regexp.MustCompile(`(?ms)^354 .*^250 `)
	refused  = regexp.MustCompile(`(?m)^[45]\d\d[ -][^\r\n]*`)
)

// queued reports whether the replies of a session confirm its message.
func queued(replies string) bool { return accepted.MatchString(replies) }

func firstRefusal(replies string) error {
	if reply := refused.FindString(replies); reply != "" {
		return refusal(reply)
	}
	return nil
}
