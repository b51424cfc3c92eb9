// Package testmail has the mail clients of all tests: one each for IMAP, POP3 and SMTP, which also
// speaks LMTP. They never retry. They share no code with Roster's probes and checks, so one mistake
// cannot be on both sides of a test.
//
// Begin with Dialer. The functions in usual.go do the most common work with its defaults.
// Only one goroutine may use a session, but another one may close it.
package testmail

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strings"
	"time"
)

// DefaultPatience is much longer than a server on this machine needs for an answer.
const DefaultPatience = 20 * time.Second

// Dialer opens sessions. Its zero value works.
type Dialer struct {
	// Connect opens a connection, for example from another host. Nil: TCP from the test's own network.
	Connect func(address string) (net.Conn, error)
	// Patience is the longest time for the connection, and for each answer. 0: DefaultPatience.
	Patience time.Duration
	// Limit replaces Patience by one deadline for the whole session, which SetDeadline can change.
	// 0: a session may last for any time.
	Limit time.Duration
	// TLS is for a port that begins with TLS. Nil: the session begins in plain text.
	TLS *tls.Config
	// Name is the client's name in EHLO and LHLO. Empty: client.example.test.
	Name string
}

// AnyCertificate returns the TLS settings of a client that verifies nothing.
func AnyCertificate() *tls.Config { return &tls.Config{InsecureSkipVerify: true} }

// Conn is a connection that carries lines. The clients are built on it. A test uses it directly if
// it looks at the exact answers of a server.
type Conn struct {
	net.Conn
	in *textproto.Reader
	// patience is 0 if the whole session has one deadline.
	patience time.Duration
}

// Open connects, and reads nothing.
func (d Dialer) Open(address string) (*Conn, error) {
	conn, err := d.connect(address)
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}
	if d.TLS != nil {
		conn = tls.Client(conn, d.TLS)
	}
	c := &Conn{}
	c.use(conn)
	if d.Limit > 0 {
		_ = c.SetDeadline(time.Now().Add(d.Limit)) // a closed connection fails at its next use
	} else {
		c.patience = cmp.Or(d.Patience, DefaultPatience)
	}
	return c, nil
}

func (d Dialer) connect(address string) (net.Conn, error) {
	if d.Connect != nil {
		return d.Connect(address)
	}
	return net.DialTimeout("tcp", address, cmp.Or(d.Limit, d.Patience, DefaultPatience))
}

// ReadGreeting connects, reads one line of any protocol, and closes the connection.
func (d Dialer) ReadGreeting(address string) error {
	c, err := d.Open(address)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }() // it was only read
	defer c.limit()()
	_, err = c.ReadLine()
	return err
}

func (c *Conn) use(conn net.Conn) {
	c.Conn, c.in = conn, textproto.NewReader(bufio.NewReader(conn))
}

// limit sets the deadline for one command with its answer. Between commands, a session may be quiet for any time.
func (c *Conn) limit() (lift func()) {
	if c.patience == 0 {
		return func() {}
	}
	_ = c.SetDeadline(time.Now().Add(c.patience)) // a closed connection fails at its next use
	return func() { _ = c.SetDeadline(time.Time{}) }
}

// Read implements net.Conn. It begins with what has arrived after the last line that was read.
func (c *Conn) Read(b []byte) (int, error) { return c.in.R.Read(b) }

// ReadLine returns a line without its line break. A line that is cut short is an error.
func (c *Conn) ReadLine() (string, error) {
	line, err := c.in.R.ReadString('\n')
	return strings.TrimRight(line, "\r\n"), err
}

// WriteLine sends a text and a line break.
func (c *Conn) WriteLine(text string) error {
	_, err := io.WriteString(c, text+"\r\n")
	return err
}

// Secure continues with TLS, after the server has agreed to that.
func (c *Conn) Secure(config *tls.Config) error {
	defer c.limit()()
	secure := tls.Client(c.Conn, config)
	c.use(secure)
	return secure.Handshake()
}

// closeAfter closes the connection, and returns the result of the last step.
func (c *Conn) closeAfter(err error) error {
	_ = c.Close() // the step has the result that counts
	return err
}

// verbOf names a command in errors. The rest of it may be a password, or a large message.
func verbOf(command string) string {
	verb, _, _ := strings.Cut(command, " ")
	return verb
}
