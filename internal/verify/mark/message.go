package mark

import (
	"bufio"
	"bytes"
	"io"
	"strings"
	"time"

	"github.com/emersion/go-message"
	"github.com/emersion/go-message/textproto"
)

const (
	// Header has the mark of a message. A reply or a forward copies the subject, but not this header.
	Header = "X-Roster-Verify"
	// Subject is the subject of each message.
	Subject = "Test message of roster verify"
)

// Text returns the content of a message or file.
func (m Mark) Text() string {
	return "Roster tests whether mail works, and then deletes this.\r\n" + m.String() + "\r\n"
}

// Message returns a whole message. Its headers forbid automatic answers.
func (m Mark) Message(from, to string) []byte {
	return lines(
		"From: Roster <"+from+">",
		"To: <"+to+">",
		"Subject: "+Subject,
		"Date: "+time.Unix(m.Made, 0).UTC().Format(time.RFC1123Z),
		"Message-ID: <"+m.String()+from[strings.LastIndex(from, "@"):]+">",
		"Auto-Submitted: auto-generated",
		"X-Auto-Response-Suppress: All",
		Header+": "+m.String(),
		"MIME-Version: 1.0",
		"Content-Type: text/plain; charset=us-ascii",
		"",
		m.Text(),
	)
}

// Event returns a file for a calendar. It has no attendee and no alarm, so it causes no mail.
func (m Mark) Event() []byte {
	made := time.Unix(m.Made, 0).UTC().Format("20060102T150405Z")
	return lines(
		"BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//Roster//verify//EN",
		"BEGIN:VEVENT", "UID:"+m.String(), "DTSTAMP:"+made, "DTSTART:"+made, "SUMMARY:"+Subject, "TRANSP:TRANSPARENT", "END:VEVENT",
		"END:VCALENDAR", "",
	)
}

func lines(all ...string) []byte { return []byte(strings.Join(all, "\r\n")) }

// OfHeader returns the mark in the header of a message, if it has one.
func OfHeader(text []byte) (Mark, bool) {
	header, _ := textproto.ReadHeader(bufio.NewReader(bytes.NewReader(text))) // other mail may be malformed
	return Parse(header.Get(Header))
}

// InBody reports whether the body of a message has the mark. A filter may have encoded or wrapped the body.
func (m Mark) InBody(text []byte) (found bool) {
	entity, _ := message.Read(bytes.NewReader(text)) // an unknown charset still gives the entity
	if entity == nil {
		return false
	}
	_ = entity.Walk(func(_ []int, part *message.Entity, _ error) error {
		if kind, _, _ := part.Header.ContentType(); strings.HasPrefix(kind, "multipart/") {
			return nil
		}
		body, err := io.ReadAll(part.Body)
		found = found || bytes.Contains(body, []byte(m.String()))
		return err
	})
	return found
}
