package testmail

import (
	"bufio"
	"errors"
	"io"
	"net"
	"testing"
)

// serverWith returns a dialer whose server sends the first text at once, and each further one after
// a line of the client. After the last one, it closes the connection.
func serverWith(texts ...string) Dialer {
	return Dialer{Connect: func(string) (net.Conn, error) {
		client, server := net.Pipe()
		go func() {
			defer server.Close()
			in := bufio.NewReader(server)
			for i, text := range texts {
				if i > 0 {
					_, _ = in.ReadString('\n')
				}
				_, _ = io.WriteString(server, text)
			}
		}()
		return client, nil
	}}
}

// Other tests rely on this: a client that missed a failure would let them pass.
func TestOnlyTheOKOfAnIMAPCommandCounts(t *testing.T) {
	for _, c := range []struct {
		command, answer string
		ok, goodbye     bool
	}{
		{command: "NOOP", answer: "* 1 EXISTS\r\na1 OK\r\n", ok: true},
		{command: "NOOP", answer: "* OK\r\na1 NO\r\n"},
		{command: "NOOP", answer: "a2 OK\r\n"},
		{command: "NOOP", answer: "a1 OK"},
		{command: "NOOP", answer: "* BYE\r\na1 OK\r\n", goodbye: true},
		{command: "LOGOUT", answer: "* BYE\r\na1 OK\r\n", ok: true},
		{command: "LOGOUT", answer: "* BYE\r\n", goodbye: true},
	} {
		s, err := serverWith("* OK\r\n", c.answer).IMAP("")
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Do(c.command); (err == nil) != c.ok || errors.Is(err, ErrGoodbye) != c.goodbye {
			t.Errorf("%s with the answer %q: %v", c.command, c.answer, err)
		}
	}
}

func TestARefusedMessageHasACodeAndALostConnectionHasNone(t *testing.T) {
	for answer, want := range map[string]int{"550 no such user\r\n": 550, "": 0} {
		s, err := serverWith("220 mx\r\n", "250-mx\r\n250 SIZE\r\n", "250 ok\r\n", answer).SMTP("")
		if err != nil {
			t.Fatal(err)
		}
		if err := s.SendSubject("ann@example.test", "hello"); err == nil || Code(err) != want {
			t.Errorf("with the answer %q: %v", answer, err)
		}
	}
}
