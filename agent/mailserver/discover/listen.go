package discover

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"

	"roster/internal/mail/mailclient"
	"roster/internal/mail/service"
	v1 "roster/proto/roster/v1"
)

const (
	greetingWithin = 2 * time.Second
	answerWithin   = 5 * time.Second
)

// Listener is a way to connect to a daemon.
type Listener struct {
	Host            string
	Port            uint16
	Secure, Proxied bool
	// MayHaveExchange makes Ask look for Exchange. Many other web servers ask for a login at any path.
	MayHaveExchange bool
}

// ListenerAt dials loopback if the daemon listens there too. Stalwart never bans loopback.
func ListenerAt(address netip.AddrPort) Listener {
	l := Listener{Host: address.Addr().String(), Port: address.Port()}
	switch {
	case address.Addr() == netip.IPv6Unspecified() && !takesIPv4(l.Port):
		l.Host = "::1"
	case address.Addr().IsUnspecified():
		l.Host = "127.0.0.1"
	}
	return l
}

// takesIPv4 reports whether the IPv6 listener at a port accepts IPv4 too.
func takesIPv4(port uint16) bool {
	conn, err := Listener{Host: "127.0.0.1", Port: port}.dial()
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// Ask finds the services by what the listener answers. davPaths are the paths at which
// WebDAV may be.
//
// Stalwart bans an address for TLS handshakes at plain ports, but not for plain text at TLS
// ports. So Ask tries TLS only after the port has ended a plain connection without an answer.
func (l Listener) Ask(davPaths ...string) []Offer {
	found, refused := l.AskOnce(davPaths)
	if refused {
		return l.AskWithTLS(davPaths...)
	}
	return found
}

// AskWithTLS is like Ask, for a port that begins with a TLS handshake.
func (l Listener) AskWithTLS(davPaths ...string) []Offer {
	l.Secure = true
	found, _ := l.AskOnce(davPaths)
	for i := range found {
		found[i].TLS = v1.Tls_TLS_IMPLICIT
	}
	return found
}

func (l Listener) dial() (net.Conn, error) {
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(l.Host, fmt.Sprint(l.Port)), answerWithin)
	if err != nil {
		return nil, err
	}
	if l.Proxied {
		_ = mailclient.Header{Version: v1.ProxyProtocol_PROXY_PROTOCOL_V1}.Write(conn) // the next read fails too
	}
	if l.Secure {
		conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true}) // nothing secret is sent
	}
	return conn, nil
}

// AskOnce is like Ask, without a second attempt. refused means that the port may need TLS.
func (l Listener) AskOnce(davPaths []string) (found []Offer, refused bool) {
	conn, err := l.dial()
	if err != nil {
		return nil, false
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(greetingWithin))
	lines := bufio.NewReader(conn)
	if greeting, err := lines.ReadString('\n'); err == nil {
		_ = conn.SetDeadline(time.Now().Add(answerWithin))
		return mailOffer(conn, lines, greeting, l.Port), false
	} else if !errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, false
	}
	conn.Close()
	head, err := l.request("GET /.well-known/jmap")
	// Apache answers plain text at a TLS port with 400.
	if !strings.HasPrefix(head, "http/") || !l.Secure && strings.Contains(head[:min(13, len(head))], " 400") {
		return nil, !errors.Is(err, os.ErrDeadlineExceeded)
	}
	if strings.Contains(head, "location: ") && strings.Contains(head, "/jmap") && !strings.Contains(head, "/.well-known/jmap") {
		if session, _ := l.request("GET /jmap/session"); !strings.Contains(session[:min(13, len(session))], " 404") {
			found = append(found, Offer{Service: "jmap"})
		}
	}
	if l.MayHaveExchange {
		if head, _ := l.request("OPTIONS " + service.ActiveSyncPath); strings.Contains(head[:min(13, len(head))], " 401") {
			found = append(found, Offer{Service: service.Exchange, Path: service.ActiveSyncPath})
		}
	}
	for _, path := range davPaths {
		head, _ := l.request("OPTIONS " + path)
		if strings.Contains(head, "\nlocation: ") { // Apache redirects to the folder
			head, _ = l.request("OPTIONS " + path + "/")
		}
		if strings.Contains(head, "\ndav:") || strings.Contains(head[:min(13, len(head))], " 401") {
			return append(found, Offer{Service: "webdav", Path: path}), false
		}
	}
	return found, false
}

// request sends one HTTP request, and returns the head of the answer in lower case.
func (l Listener) request(line string) (head string, err error) {
	conn, err := l.dial()
	if err != nil {
		return "", err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(answerWithin))
	fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n", line)
	lines := bufio.NewScanner(conn)
	for len(head) < 16<<10 && lines.Scan() && lines.Text() != "" {
		head += strings.ToLower(lines.Text()) + "\n"
	}
	return head, lines.Err()
}

// mailOffer reads the capabilities of a server that has greeted, and ends the session.
func mailOffer(conn net.Conn, lines *bufio.Reader, greeting string, port uint16) []Offer {
	said := greeting
	until := func(command string, last func(string) bool) {
		fmt.Fprint(conn, command)
		for len(said) < 16<<10 {
			line, err := lines.ReadString('\n')
			if said += line; err != nil || last(line) {
				return
			}
		}
	}
	begins := func(word string) func(string) bool {
		return func(line string) bool { return strings.HasPrefix(line, word) }
	}
	var o Offer
	switch {
	case strings.HasPrefix(greeting, "* OK"):
		o.Service = "imap"
		until("a CAPABILITY\r\n", begins("a "))
		until("b LOGOUT\r\n", begins("b "))
	case strings.HasPrefix(greeting, "+OK"):
		o.Service = "pop3"
		until("CAPA\r\n", func(line string) bool { return line[0] == '.' || line[0] == '-' })
		until("QUIT\r\n", begins(""))
	case strings.HasPrefix(greeting, `"`):
		o.Service = "managesieve"
		until("", begins("OK"))
		until("LOGOUT\r\n", begins(""))
	case strings.HasPrefix(greeting, "220") && (strings.Contains(greeting, "LMTP") || service.Of("lmtp").HasPort(uint32(port))):
		o.Service = "lmtp"
		until("QUIT\r\n", begins("221"))
	case strings.HasPrefix(greeting, "220"):
		endsReply := func(line string) bool { return len(line) < 4 || line[3] != '-' }
		until("EHLO roster.invalid\r\n", endsReply)
		if o.Service = UsualSMTP[port]; o.Service == "" {
			hello := said
			until("MAIL FROM:<>\r\n", endsReply)
			o = smtpOffer(said[len(hello):])
		}
		until("QUIT\r\n", begins("221"))
	default:
		return nil
	}
	if strings.Contains(said, "STARTTLS") || strings.Contains(said, "\nSTLS") {
		o.TLS = v1.Tls_TLS_STARTTLS
	}
	return []Offer{o}
}

// smtpOffer finds the service of a port by its reply to a sender that has not logged in.
func smtpOffer(reply string) Offer {
	switch {
	case strings.HasPrefix(reply, "250"):
		return Offer{Service: "smtp-inbound"}
	case strings.HasPrefix(reply, "5") && strings.Contains(strings.ToLower(reply), "authenticat"):
		return Offer{Service: "submission"}
	}
	return Offer{LeftOut: fmt.Sprintf("it answers a sender with %.80q; add it to smtp-inbound or submission if it is one of them", reply)}
}
