package program

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"
)

// Dial connects a client to a port of a running Stalwart.
type Dial func(port int) (net.Conn, error)

// Talk holds a conversation, and leaves the connection open; see Conversation.Say.
func (dial Dial) Talk(t *testing.T, port int, script string) *Conversation {
	t.Helper()
	conn, err := dial(port)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	c := &Conversation{Conn: conn, In: bufio.NewReader(conn)}
	c.Say(t, script)
	return c
}

// Conversation is an open connection of a client.
type Conversation struct {
	Conn net.Conn
	In   *bufio.Reader
}

// Say sends the lines after >, and expects the lines after <. TLS starts a handshake, and … matches any text.
// "MORE 250" skips the other lines of an SMTP reply with that code.
func (c *Conversation) Say(t *testing.T, script string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(script)) {
		line = strings.TrimSpace(line)
		text := strings.TrimPrefix(line[1:], " ")
		switch {
		case line == "TLS":
			c.Conn = tls.Client(c.Conn, &tls.Config{InsecureSkipVerify: true})
			c.In = bufio.NewReader(c.Conn)
		case strings.HasPrefix(line, "MORE "):
			c.skipReply(t, strings.TrimPrefix(line, "MORE "))
		case line[0] == '>':
			if _, err := fmt.Fprintf(c.Conn, "%s\r\n", text); err != nil {
				t.Fatalf("send %q: %v", text, err)
			}
		default:
			_ = c.Conn.SetReadDeadline(time.Now().Add(30 * time.Second))
			got, err := c.In.ReadString('\n')
			got = strings.TrimRight(got, "\r\n")
			if err != nil && got == "" {
				got = "EOF"
			}
			pattern := strings.ReplaceAll(regexp.QuoteMeta(text), "…", ".*")
			if !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
				t.Fatalf("got  %s\nwant %s", got, text)
			}
		}
	}
}

// Request makes an HTTP request such as "PUT /path".
func (dial Dial) Request(t *testing.T, port int, request, login, body string) (*http.Response, string) {
	t.Helper()
	method, path, named := strings.Cut(request, " ")
	if !named {
		method, path = http.MethodGet, request
	}
	r, err := http.NewRequestWithContext(t.Context(), method, "http://stalwart"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if name, secret, ok := strings.Cut(login, ":"); ok {
		r.SetBasicAuth(name, secret)
	}
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) { return dial(port) }}
	response, err := transport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var text strings.Builder
	if _, err := bufio.NewReader(response.Body).WriteTo(&text); err != nil {
		t.Fatal(err)
	}
	return response, text.String()
}

func (c *Conversation) skipReply(t *testing.T, code string) {
	t.Helper()
	for {
		line, err := c.In.ReadString('\n')
		if strings.HasPrefix(line, code+" ") {
			return
		}
		if err != nil || !strings.HasPrefix(line, code+"-") {
			t.Fatalf("got %q (%v), want the code %s", line, err, code)
		}
	}
}
