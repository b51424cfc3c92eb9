// Package dial checks whether an address answers in its protocol. It waits for the
// greeting and ends the session properly. It is independent of Roster's own probes, so
// it imports no package of Roster. It must not know what the result is used for.
//
// Many goroutines may call Once at the same time.
package dial

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"
)

// ErrGreeting means that a server answered, but not with a greeting of this protocol.
var ErrGreeting = errors.New("answered, but not as the protocol wants")

// longestLine limits the length of a greeting, in bytes.
const longestLine = 4096

// Protocols returns the protocols that Once supports.
func Protocols() []string { return []string{"imap", "jmap", "smtp", "tcp", "webdav"} }

// Once dials address. It returns nil if the server sends a greeting of this protocol
// before the context ends. Only jmap and webdav use the path. Empty: the default path
// of the protocol.
func Once(ctx context.Context, protocol, address, path string) error {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("connect: %w", err)
	}
	defer func() { _ = conn.Close() }() // the result is known already
	if until, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(until); err != nil {
			return fmt.Errorf("set the deadline: %w", err)
		}
	}
	switch protocol {
	case "imap":
		return lines(conn, "* OK", "a LOGOUT\r\n")
	case "smtp":
		return lines(conn, "220", "QUIT\r\n")
	case "jmap":
		return jmap(conn, address, path)
	case "webdav":
		return webdav(conn, address, path)
	case "tcp":
		return nil
	default:
		return fmt.Errorf("unknown protocol %q", protocol)
	}
}

// lines checks a protocol in which the server speaks first, line by line. It reads
// until the server closes the session, so that the server sees a normal logout.
func lines(conn net.Conn, greeting, goodbye string) error {
	reader := bufio.NewReaderSize(io.LimitReader(conn, longestLine), 512)
	line, err := reader.ReadString('\n')
	if err != nil {
		return fmt.Errorf("read the greeting: %w", err)
	}
	if !strings.HasPrefix(line, greeting) {
		return fmt.Errorf("%w: wanted %q, got %q", ErrGreeting, greeting, strings.TrimSpace(line))
	}
	if _, err := io.WriteString(conn, goodbye); err != nil {
		return nil // it sent a greeting, which is enough
	}
	_, _ = io.Copy(io.Discard, reader)
	return nil
}

// jmap requests the session resource. A server that requires a login first also counts
// as answering (RFC 8620, section 2).
func jmap(conn net.Conn, address, path string) error {
	path = cmp.Or(path, "/.well-known/jmap")
	response, err := ask(conn, http.MethodGet, address, path)
	if err != nil {
		return err
	}
	switch code := response.StatusCode; {
	case code == http.StatusOK, code == http.StatusUnauthorized, code >= 300 && code < 400:
		return nil
	default:
		return fmt.Errorf("%w: GET %s gave %s", ErrGreeting, path, response.Status)
	}
}

// webdav sends an OPTIONS request. A WebDAV server answers with a DAV header (RFC 4918,
// section 10.1).
func webdav(conn net.Conn, address, path string) error {
	path = cmp.Or(path, "/")
	response, err := ask(conn, http.MethodOptions, address, path)
	if err != nil {
		return err
	}
	if response.Header.Get("DAV") == "" && response.StatusCode != http.StatusUnauthorized {
		return fmt.Errorf("%w: OPTIONS %s gave %s without a DAV header", ErrGreeting, path, response.Status)
	}
	return nil
}

func ask(conn net.Conn, method, address, path string) (*http.Response, error) {
	request, err := http.NewRequest(method, "http://"+address+path, nil)
	if err != nil {
		return nil, fmt.Errorf("make the request: %w", err)
	}
	request.Close = true
	if err := request.Write(conn); err != nil {
		return nil, fmt.Errorf("send the request: %w", err)
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), request)
	if err != nil {
		return nil, fmt.Errorf("read the response: %w", err)
	}
	_ = response.Body.Close() // only the headers matter
	return response, nil
}

// Within calls Once with a timeout.
func Within(ctx context.Context, bound time.Duration, protocol, address, path string) error {
	ctx, cancel := context.WithTimeout(ctx, bound)
	defer cancel()
	return Once(ctx, protocol, address, path)
}
