// Package quotapolicy is a policy service for Postfix that refuses mail for full mailboxes. It names
// each recipient to an LMTP server, and sends no message. Unlike Dovecot's quota-status, LMTP passes
// that question to the user's node.
//
// The package must not know users' groups or nodes. It holds no state. Begin reading at [Serve].
package quotapolicy

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strings"
	"time"
	"unicode"
)

// LMTP is the server that knows the quotas.
type LMTP struct {
	// Socket is the path of its Unix socket.
	Socket string
	// Within limits how long a lost node delays a sender.
	Within time.Duration
}

// undecided makes Postfix go on with its next restriction.
const undecided = "DUNNO"

// Serve answers Postfix's requests until in ends.
func Serve(ctx context.Context, in io.Reader, out io.Writer, server LMTP) error {
	var state, recipient string
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		switch key, value, _ := strings.Cut(lines.Text(), "="); key {
		case "protocol_state":
			state = value
		case "recipient":
			recipient = value
		case "":
			action := undecided
			if isAsked(state, recipient) {
				action = actionFor(server.offer(ctx, recipient))
			}
			if _, err := fmt.Fprintf(out, "action=%s\n\n", action); err != nil {
				return err
			}
			state, recipient = "", ""
		}
	}
	return lines.Err()
}

// isAsked reports whether a request needs the LMTP server.
func isAsked(state, recipient string) bool {
	isAddress := recipient != "" && !strings.ContainsFunc(recipient, unicode.IsControl)
	return state == "RCPT" && isAddress
}

// actionFor refuses only a full mailbox. An unknown name may be an alias, and mail for a node that
// is away can wait in the queue. Postfix logs a WARN, and goes on.
func actionFor(err error) string {
	if err == nil {
		return undecided
	}
	if reply, is := errors.AsType[*textproto.Error](err); is {
		switch status, _, _ := strings.Cut(reply.Msg, " "); {
		case status == "5.2.2", status == "4.2.2":
			return fmt.Sprintf("%d %s Mailbox is full", reply.Code, status)
		case strings.HasPrefix(status, "5.1."):
			return undecided
		}
	}
	return "WARN the quota is unknown: " + strings.Join(strings.Fields(err.Error()), " ")
}

// offer names a recipient to the LMTP server, and returns its refusal.
func (l LMTP) offer(ctx context.Context, recipient string) error {
	dialer := net.Dialer{Deadline: time.Now().Add(l.Within)}
	conn, err := dialer.DialContext(ctx, "unix", l.Socket)
	if err != nil {
		return err
	}
	_ = conn.SetDeadline(dialer.Deadline)
	session := textproto.NewConn(conn)
	defer func() {
		if session.PrintfLine("QUIT") == nil {
			_, _ = session.ReadLine()
		}
		_ = session.Close()
	}()
	if _, _, err := session.ReadResponse(2); err != nil {
		return err
	}
	for _, command := range []string{"LHLO localhost", "MAIL FROM:<>", "RCPT TO:<" + recipient + ">"} {
		if err := session.PrintfLine("%s", command); err != nil {
			return err
		}
		if _, _, err := session.ReadResponse(2); err != nil {
			return err
		}
	}
	return nil
}
