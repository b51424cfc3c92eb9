// Package mailclient is the client with which Roster talks to the ports of a mail server. It connects, reads
// the greeting, starts TLS, logs in, and says whom a refusal is about. Probes, checks and verifiers share it.
//
// Each caller has its own time limits, and its own policy on certificates. The package must not know them,
// or any one mail server. It sends only commands that the server has offered, since some servers ban a
// client for others. Begin reading at Dial.
package mailclient

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strings"
)

// longestLine limits the length of a line in an answer.
const longestLine = 16 << 10

// Config describes a connection.
type Config struct {
	// Service chooses the protocol. For another service than those that Speaks knows, the caller reads and
	// writes by itself.
	Service string
	Address string
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)
	Header  Header
	// Hello is the client's name in SMTP and LMTP.
	Hello string
}

// Conn is a connection to a mail server. It reads and writes through TLS once that is on. One goroutine
// may use it, but any may call Close and the methods for deadlines.
type Conn struct {
	// Conn is the connection below TLS. Closing TLS itself could wait for the server.
	net.Conn
	protocol protocol
	hello    string
	// layer is Conn, or the TLS connection over it. in reads from it.
	layer net.Conn
	in    *bufio.Reader

	greeting []string
	// features is the last answer about them, until the next command.
	features []string
	tag      int
}

// Dial connects, and sends the PROXY header if there is one. Continue with Handshake for a port that
// begins with TLS, and then with ReadGreeting, RequestTLS and Login.
func Dial(ctx context.Context, cfg Config) (*Conn, error) {
	raw, err := cfg.Dial(ctx, "tcp", cfg.Address)
	if err != nil {
		return nil, err
	}
	if err := cfg.Header.Write(raw); err != nil {
		_ = raw.Close()
		return nil, err
	}
	c := &Conn{Conn: raw, protocol: protocols[cfg.Service], hello: cfg.Hello}
	c.use(raw)
	return c, nil
}

// use continues on another layer. It drops what was read ahead, since an attacker could have sent that.
func (c *Conn) use(layer net.Conn) {
	c.layer, c.in = layer, bufio.NewReaderSize(layer, longestLine)
}

func (c *Conn) Read(p []byte) (int, error)  { return c.in.Read(p) }
func (c *Conn) Write(p []byte) (int, error) { return c.layer.Write(p) }

// Reader returns the buffer that Read uses. A handshake replaces it.
func (c *Conn) Reader() *bufio.Reader { return c.in }

// Handshake starts TLS.
func (c *Conn) Handshake(config *tls.Config) (tls.ConnectionState, error) {
	layer := tls.Client(c.Conn, config)
	if err := layer.Handshake(); err != nil {
		return tls.ConnectionState{}, err
	}
	c.use(layer)
	return layer.ConnectionState(), nil
}

// Encrypted reports whether TLS is on.
func (c *Conn) Encrypted() bool { return c.layer != c.Conn }

// ReadGreeting reads the server's first answer. It returns a Refusal if that is not a good greeting.
func (c *Conn) ReadGreeting() (err error) {
	if c.greeting, err = c.protocol.answer(c, ""); err != nil {
		return err
	}
	if !beginsWithOneOf(lastOf(c.greeting), c.protocol.greeting...) {
		return c.refusal("", c.greeting)
	}
	return nil
}

// Features returns the lines in which the server lists what it offers now. For SMTP, it sends the EHLO
// that other commands need.
func (c *Conn) Features() ([]string, error) {
	command := c.protocol.features
	switch {
	case command == "":
		return c.greeting, nil
	case c.features != nil:
		return c.features, nil
	case c.protocol.hasCodes: // EHLO or LHLO
		command += " " + c.hello
	}
	lines, err := c.Ask(command)
	if _, refused := errors.AsType[*Refusal](err); refused && c.protocol.featuresOptional {
		lines, err = []string{}, nil
	}
	if err != nil {
		return nil, err
	}
	c.features = lines
	return lines, nil
}

// Offers reports whether a word in capitals is among the Features.
func (c *Conn) Offers(word string) (bool, error) {
	features, err := c.featureWords()
	return slices.ContainsFunc(features, func(words []string) bool { return slices.Contains(words, word) }), err
}

// featureWords returns the words of each line of the Features, in capitals.
func (c *Conn) featureWords() (all [][]string, _ error) {
	lines, err := c.Features()
	for _, line := range lines {
		if c.protocol.hasCodes {
			line = line[min(len(line), len("250-")):]
		}
		line = strings.ReplaceAll(line, `"`, " ") // ManageSieve puts its features in quotes
		all = append(all, strings.Fields(strings.ToUpper(line)))
	}
	return all, err
}

// OffersTLS reports whether the server would accept RequestTLS.
func (c *Conn) OffersTLS() (bool, error) {
	if !c.KnowsProtocol() {
		return false, nil
	}
	return c.Offers(c.protocol.startTLS)
}

// RequestTLS asks the server to start TLS. Call it only after OffersTLS, and continue with Handshake.
func (c *Conn) RequestTLS() error {
	_, err := c.Ask(c.protocol.startTLS)
	return err
}

// SayGoodbye sends QUIT or LOGOUT, and waits for the answer. Some servers ban clients that only disconnect.
func (c *Conn) SayGoodbye() {
	if c.KnowsProtocol() {
		_, _ = c.Ask(c.protocol.goodbye) // the caller has its result already
	}
}

// SendGoodbye is like SayGoodbye, but does not wait. It may come before the greeting.
func (c *Conn) SendGoodbye() error { return c.WriteLine(c.prefix() + c.protocol.goodbye) }
