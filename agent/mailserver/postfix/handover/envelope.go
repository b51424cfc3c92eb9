package handover

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Bits of the options in a queue file's size record.
const (
	optionUTF8 = 1 << 0
	// optionsDerived are those that each Postfix finds in the message itself.
	optionsDerived   = 1<<1 | 1<<2 | 1<<3 | 1<<4
	optionRequireTLS = 1 << 5
)

// receivedSize is the room for the header that the target adds.
const receivedSize = 300

// envelope is what a queue file says about its message.
type envelope struct {
	Sender string `json:"sender"`
	// Recipients are those that still wait.
	Recipients []recipient `json:"recipients"`
	Size       int64       `json:"size"`
	UTF8       bool        `json:"utf8"`
	// Filter is the content filter that the message must still pass.
	Filter string `json:"filter"`
	// Attributes has the named attributes of the whole message.
	Attributes map[string]string `json:"attributes"`
	// aliased is true if a recipient, even a finished one, comes from an alias.
	aliased bool
}

type recipient struct {
	Address string `json:"address"`
	// Original and Notify are the parameters ORCPT and NOTIFY of RFC 3461. Notify has Postfix's bits.
	Original string `json:"original"`
	Notify   int    `json:"notify"`
	// Route is where the source would deliver it; see settings.route.
	Route string `json:"route"`
}

// ignoredRecords say nothing about who gets a message.
var ignoredRecords = []string{"message_arrival_time", "create_time", "warning_message_time", "sender_fullname", "padding", "pointer_record"}

// parseEnvelope reads the output of `postcat -e`. A record that it does not know makes the message
// stay.
func parseEnvelope(text string) (envelope, error) {
	p := envelopeParser{Attributes: make(map[string]string)}
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if strings.HasPrefix(line, "*** ") {
			p.ended = strings.HasPrefix(line, "*** MESSAGE FILE END")
			continue
		}
		name, value, _ := strings.Cut(line, ": ")
		if err := p.record(name, value); err != nil {
			return envelope{}, err
		}
	}
	if !p.ended || len(p.Recipients) == 0 {
		return envelope{}, errors.New("postcat shows no complete envelope with a recipient")
	}
	return p.envelope, p.validate()
}

type envelopeParser struct {
	envelope
	// next and original have the records that come before a recipient.
	next     recipient
	original string
	ended    bool
}

func (p *envelopeParser) record(name, value string) error {
	switch name {
	case "message_size":
		return p.size(strings.Fields(value))
	case "sender":
		p.Sender = value
	case "content_filter":
		p.Filter = value
	case "named_attribute":
		return p.attribute(value)
	case "original_recipient":
		p.original = value
	case "recipient", "done_recipient", "canceled_recipient":
		p.recipient(value, name == "recipient")
	default:
		if !slices.Contains(ignoredRecords, name) {
			return &Stay{Cause: Option, Detail: name}
		}
	}
	return nil
}

func (p *envelopeParser) size(fields []string) error {
	var options int64
	if len(fields) > 0 {
		p.Size, _ = strconv.ParseInt(fields[0], 10, 64)
	}
	if len(fields) > 5 {
		options, _ = strconv.ParseInt(fields[5], 10, 64)
	}
	p.UTF8 = options&optionUTF8 != 0
	switch {
	case options&optionRequireTLS != 0:
		return &Stay{Cause: RequireTLS}
	case options&^(optionUTF8|optionsDerived) != 0:
		return &Stay{Cause: Option, Detail: fmt.Sprintf("send options %#x", options)}
	}
	return nil
}

func (p *envelopeParser) attribute(text string) error {
	switch name, value, _ := strings.Cut(text, "="); {
	case name == "notify_flags":
		p.next.Notify, _ = strconv.Atoi(value)
	case name == "dsn_orig_rcpt":
		p.next.Original = value
	case name == "trace_flags" && value != "0":
		return &Stay{Cause: Option, Detail: "it tests an address"} // such a message is not meant to be delivered
	default:
		p.Attributes[name] = value
	}
	return nil
}

func (p *envelopeParser) recipient(address string, waits bool) {
	p.aliased = p.aliased || p.original != "" && !strings.EqualFold(p.original, address)
	if p.next.Original == "" && p.original != "" {
		p.next.Original = "rfc822;" + p.original
	}
	if p.next.Address = address; waits {
		p.Recipients = append(p.Recipients, p.next)
	}
	p.next, p.original = recipient{}, ""
}

// validate checks the texts that commands does not encode.
func (e envelope) validate() error {
	texts := []string{e.Sender}
	for _, r := range e.Recipients {
		kind, _, _ := strings.Cut(r.Original, ";")
		texts = append(texts, r.Address, kind)
	}
	for _, text := range texts {
		if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r == 0x7f }) {
			return &Stay{Cause: Option, Detail: "an address that SMTP does not allow"}
		}
	}
	return nil
}

// commands returns the SMTP commands MAIL and RCPT. has reports whether the server has an extension.
func (e envelope) commands(has func(extension string) bool) []string {
	parameter := func(extension, name, value string) string {
		if value == "" || !has(extension) {
			return ""
		}
		return " " + name + "=" + value
	}
	mail := "MAIL FROM:" + path(e.Sender) + parameter("SIZE", "SIZE", fmt.Sprint(e.Size+receivedSize)) +
		parameter("8BITMIME", "BODY", map[string]string{"8bit": "8BITMIME"}[e.Attributes["encoding"]]) +
		parameter("DSN", "RET", map[string]string{"1": "FULL", "2": "HDRS"}[e.Attributes["ret_flags"]]) +
		parameter("DSN", "ENVID", xtext(e.Attributes["envelope_id"]))
	if e.UTF8 {
		mail += " SMTPUTF8"
	}
	all := []string{mail}
	for _, r := range e.Recipients {
		all = append(all, "RCPT TO:"+path(r.Address)+parameter("DSN", "NOTIFY", r.notify())+parameter("DSN", "ORCPT", r.original()))
	}
	return all
}

func (r recipient) notify() string {
	var words []string
	for bit, word := range []string{"NEVER", "SUCCESS", "FAILURE", "DELAY"} {
		if r.Notify&(1<<bit) != 0 {
			words = append(words, word)
		}
	}
	return strings.Join(words, ",")
}

func (r recipient) original() string {
	kind, address, _ := strings.Cut(r.Original, ";")
	if address == "" {
		return ""
	}
	return kind + ";" + xtext(address)
}

// forwards returns the XFORWARD commands that name the first client. A content filter must not
// take the message for local mail.
func (e envelope) forwards() (all []string) {
	for _, a := range [][2]string{{"NAME", "log_client_name"}, {"ADDR", "log_client_address"}, {"HELO", "log_helo_name"}, {"PROTO", "log_protocol_name"}} {
		all = append(all, "XFORWARD "+a[0]+"="+cmp.Or(xtext(e.Attributes[a[1]]), "[UNAVAILABLE]"))
	}
	if e.Attributes["rewrite_context"] == "local" {
		return append(all, "XFORWARD SOURCE=LOCAL")
	}
	return append(all, "XFORWARD SOURCE=REMOTE")
}

var (
	dotAtom = regexp.MustCompile(`^[^ ()<>@,;:\\".\[\]]+(\.[^ ()<>@,;:\\".\[\]]+)*$`)
	quoted  = strings.NewReplacer(`\`, `\\`, `"`, `\"`)
)

// path returns an address as SMTP writes it. Queue files have it without quotes.
func path(address string) string {
	local, domain := address, ""
	if at := strings.LastIndex(address, "@"); at >= 0 {
		local, domain = address[:at], address[at:]
	}
	if address != "" && !dotAtom.MatchString(local) {
		local = `"` + quoted.Replace(local) + `"`
	}
	return "<" + local + domain + ">"
}

func domainOf(address string) string {
	return strings.ToLower(address[strings.LastIndex(address, "@")+1:])
}

// xtext encodes the value of a parameter as RFC 3461 says.
func xtext(text string) string {
	var out strings.Builder
	for _, b := range []byte(text) {
		if b <= ' ' || b > '~' || b == '+' || b == '=' {
			fmt.Fprintf(&out, "+%02X", b)
		} else {
			out.WriteByte(b)
		}
	}
	return out.String()
}
