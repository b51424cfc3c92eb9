package builtin

import (
	"bufio"
	"context"
	"fmt"
	"iter"
	"net"
	"strings"
	"time"

	traits "roster/internal/mail/service"
)

const (
	// idle is how long a session may be silent.
	idle = 30 * time.Minute
	// longestLine limits the length of a client's line.
	longestLine = 8 << 10
	// hostname is the name in the servers' greetings.
	hostname = "builtin.roster.invalid"
)

// session is one connection of a client.
type session struct {
	service *service
	conn    net.Conn
	in      *bufio.Reader
	// open ends when the service begins to drain.
	open       context.Context
	beginDrain context.CancelFunc
	hook       func(Session) bool // it may be nil
}

func (ses *session) draining() bool { return ses.open.Err() != nil }

// drain tells the session to end as soon as its protocol allows.
func (ses *session) drain() {
	ses.beginDrain()
	if traits.Of(ses.service.name).Web {
		// An HTTP connection can be closed between two requests.
		_ = ses.conn.SetReadDeadline(time.Now())
	}
}

// reply writes to the client. If that fails, it closes the connection, which ends the session.
func (ses *session) reply(format string, args ...any) {
	_ = ses.conn.SetWriteDeadline(time.Now().Add(time.Minute))
	if _, err := fmt.Fprintf(ses.conn, format, args...); err != nil {
		_ = ses.conn.Close()
	}
}

// commands sends a prompt, and then yields the client's lines without their line ends.
// It stops when the connection ends or a line is too long.
func (ses *session) commands(prompt string) iter.Seq[string] {
	return func(yield func(string) bool) {
		ses.reply("%s", prompt)
		for {
			_ = ses.conn.SetReadDeadline(time.Now().Add(idle))
			raw, err := ses.in.ReadSlice('\n')
			if err != nil || !yield(strings.TrimRight(string(raw), "\r\n")) {
				return
			}
		}
	}
}
