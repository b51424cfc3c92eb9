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

	"roster/agent/internal/proxyheader"
	"roster/internal/service"
	v1 "roster/proto/roster/v1"
)

const (
	greetingWithin = 2 * time.Second
	answerWithin   = 5 * time.Second
)

// listener is a way to connect to a daemon.
type listener struct {
	host            string
	port            uint16
	secure, proxied bool
}

// listenerAt dials loopback if the daemon listens there too. Stalwart never bans loopback.
func listenerAt(address netip.AddrPort) listener {
	l := listener{host: address.Addr().String(), port: address.Port()}
	switch {
	case address.Addr() == netip.IPv6Unspecified() && !takesIPv4(l.port):
		l.host = "::1"
	case address.Addr().IsUnspecified():
		l.host = "127.0.0.1"
	}
	return l
}

// takesIPv4 reports whether the IPv6 listener at a port accepts IPv4 too.
func takesIPv4(port uint16) bool {
	conn, err := listener{host: "127.0.0.1", port: port}.dial()
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// ask finds the services by what the listener answers. davPaths are the paths at which
// WebDAV may be.
//
// Stalwart bans an address for TLS handshakes at plain ports, but not for plain text at TLS
// ports. So ask tries TLS only after the port has ended a plain connection without an answer.
func (l listener) ask(davPaths ...string) []offer {
	found, refused := l.askOnce(davPaths)
	if refused {
		l.secure = true
		found, _ = l.askOnce(davPaths)
		for i := range found {
			found[i].tls = v1.Tls_TLS_IMPLICIT
		}
	}
	return found
}

func (l listener) dial() (net.Conn, error) {
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(l.host, fmt.Sprint(l.port)), answerWithin)
	if err != nil {
		return nil, err
	}
	if l.proxied {
		_ = proxyheader.Write(conn, v1.ProxyProtocol_PROXY_PROTOCOL_V1) // the next read fails too
	}
	if l.secure {
		conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true}) // nothing secret is sent
	}
	return conn, nil
}

func (l listener) askOnce(davPaths []string) (found []offer, refused bool) {
	conn, err := l.dial()
	if err != nil {
		return nil, false
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(greetingWithin))
	lines := bufio.NewReader(conn)
	if greeting, err := lines.ReadString('\n'); err == nil {
		_ = conn.SetDeadline(time.Now().Add(answerWithin))
		return mailOffer(conn, lines, greeting, l.port), false
	} else if !errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, false
	}
	conn.Close()
	head, err := l.request("GET /.well-known/jmap")
	// Apache answers plain text at a TLS port with 400.
	if !strings.HasPrefix(head, "http/") || !l.secure && strings.Contains(head[:min(13, len(head))], " 400") {
		return nil, !errors.Is(err, os.ErrDeadlineExceeded)
	}
	if strings.Contains(head, "location: ") && strings.Contains(head, "/jmap") && !strings.Contains(head, "/.well-known/jmap") {
		if session, _ := l.request("GET /jmap/session"); !strings.Contains(session[:min(13, len(session))], " 404") {
			found = append(found, offer{service: "jmap"})
		}
	}
	for _, path := range davPaths {
		head, _ := l.request("OPTIONS " + path)
		if strings.Contains(head, "\nlocation: ") { // Apache redirects to the folder
			head, _ = l.request("OPTIONS " + path + "/")
		}
		if strings.Contains(head, "\ndav:") || strings.Contains(head[:min(13, len(head))], " 401") {
			return append(found, offer{service: "webdav", path: path}), false
		}
	}
	return found, false
}

// request sends one HTTP request, and returns the head of the answer in lower case.
func (l listener) request(line string) (head string, err error) {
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
func mailOffer(conn net.Conn, lines *bufio.Reader, greeting string, port uint16) []offer {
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
	var o offer
	switch {
	case strings.HasPrefix(greeting, "* OK"):
		o.service = "imap"
		until("a CAPABILITY\r\n", begins("a "))
		until("b LOGOUT\r\n", begins("b "))
	case strings.HasPrefix(greeting, "+OK"):
		o.service = "pop3"
		until("CAPA\r\n", func(line string) bool { return line[0] == '.' || line[0] == '-' })
		until("QUIT\r\n", begins(""))
	case strings.HasPrefix(greeting, `"`):
		o.service = "managesieve"
		until("", begins("OK"))
		until("LOGOUT\r\n", begins(""))
	case strings.HasPrefix(greeting, "220") && (strings.Contains(greeting, "LMTP") || service.Of("lmtp").HasPort(uint32(port))):
		o.service = "lmtp"
		until("QUIT\r\n", begins("221"))
	case strings.HasPrefix(greeting, "220"):
		endsReply := func(line string) bool { return len(line) < 4 || line[3] != '-' }
		until("EHLO roster.invalid\r\n", endsReply)
		if o.service = usualSMTP[port]; o.service == "" {
			hello := said
			until("MAIL FROM:<>\r\n", endsReply)
			o = smtpOffer(said[len(hello):])
		}
		until("QUIT\r\n", begins("221"))
	default:
		return nil
	}
	if strings.Contains(said, "STARTTLS") || strings.Contains(said, "\nSTLS") {
		o.tls = v1.Tls_TLS_STARTTLS
	}
	return []offer{o}
}

// smtpOffer finds the service of a port by its reply to a sender that has not logged in.
func smtpOffer(reply string) offer {
	switch {
	case strings.HasPrefix(reply, "250"):
		return offer{service: "smtp-inbound"}
	case strings.HasPrefix(reply, "5") && strings.Contains(strings.ToLower(reply), "authenticat"):
		return offer{service: "submission"}
	}
	return offer{leftOut: fmt.Sprintf("it answers a sender with %.80q; add it to smtp-inbound or submission if it is one of them", reply)}
}
