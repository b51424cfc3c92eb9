package mailclient

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
)

// talk returns a connection whose server sends a text, and a function that returns what the client has sent.
func talk(t *testing.T, service, answers string) (_ *Conn, sent func() string) {
	client, server := net.Pipe()
	var got strings.Builder
	var running sync.WaitGroup
	running.Go(func() { _, _ = io.WriteString(server, answers) })
	running.Go(func() { _, _ = io.Copy(&got, server) })
	dial := func(context.Context, string, string) (net.Conn, error) { return client, nil }
	c, err := Dial(t.Context(), Config{Service: service, Dial: dial})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.ReadGreeting(); err != nil {
		t.Fatal(err)
	}
	return c, func() string {
		_ = c.Close()
		running.Wait()
		return got.String()
	}
}

func TestAPasswordThatIsNotASCIIIsALiteralInIMAP(t *testing.T) {
	c, sent := talk(t, "imap", "* OK\r\n* CAPABILITY IMAP4rev1\r\np1 OK\r\n+ go on\r\np2 OK\r\n")
	if err := c.Login(`a"n`, "größe"); err != nil {
		t.Error(err)
	}
	if got, want := sent(), "p1 CAPABILITY\r\np2 LOGIN \"a\\\"n\" {7}\r\ngröße\r\n"; got != want {
		t.Errorf("sent %q, want %q", got, want)
	}
}

func TestALineBreakInANameSendsNoSecondCommand(t *testing.T) {
	c, sent := talk(t, "pop3", "+OK\r\n+OK\r\n.\r\n")
	if err := c.Login("ann\r\nDELE 1", "word"); !errors.Is(err, ErrLineBreak) {
		t.Errorf("got %v", err)
	}
	if got := sent(); got != "CAPA\r\n" {
		t.Errorf("sent %q", got)
	}
}

func TestALineThatBeginsWithADotDoesNotEndAMessage(t *testing.T) {
	c, sent := talk(t, "submission", "220 mx\r\n354 go on\r\n250 ok\r\n")
	if err := c.SendMessage([]byte("a\r\n.\r\nb\r\n")); err != nil {
		t.Error(err)
	}
	if got, want := sent(), "DATA\r\na\r\n..\r\nb\r\n.\r\n"; got != want {
		t.Errorf("sent %q, want %q", got, want)
	}
}
