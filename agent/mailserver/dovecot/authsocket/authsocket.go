// Package authsocket asks Dovecot's user and password databases through the socket auth-userdb, as its
// LMTP server does. It sends no password. The package must not know what an answer means for health.
package authsocket

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"
)

const (
	// greetsWithin is how long the auth process may take to greet. That needs no database.
	greetsWithin = 4 * time.Second
	// answersWithin is how long a request stays connected, also after its caller has left. The auth process
	// of 2.4.1 crashes if a client leaves before its answer.
	answersWithin = 3 * time.Minute
	// maxWaiting limits the requests that wait for a silent database.
	maxWaiting = 3
)

// The kinds of lookups.
const (
	UserDB = "USER"
	PassDB = "PASS"
)

// Answer is the answer to a request. An unknown user is not a failure.
type Answer struct {
	Found, Failed bool
	// fields are those of a user who was found.
	fields []string
	// Reason may say why it has failed.
	Reason string
	// Names has some users of a listing. ofDomain counts them.
	Names    []string
	ofDomain map[string]int
}

// Has reports whether the user has a field.
func (a *Answer) Has(key string) bool {
	return slices.ContainsFunc(a.fields, func(field string) bool { return strings.HasPrefix(field, key+"=") })
}

// Client sends requests. It is safe for concurrent use.
type Client struct{ waiting chan struct{} }

// New returns a client.
func New() *Client { return &Client{make(chan struct{}, maxWaiting)} }

// Lookup asks one kind of database for a user.
func (c *Client) Lookup(ctx context.Context, socket, kind, user string) (Answer, error) {
	return c.ask(ctx, socket, kind+"\t1\t"+user+as("doveadm"), readAnswer)
}

// User asks the user databases of one protocol for a user.
func (c *Client) User(ctx context.Context, socket, protocol, user string) (Answer, error) {
	return c.ask(ctx, socket, UserDB+"\t1\t"+user+as(protocol), readAnswer)
}

// as returns the end of a request. Dovecot 2.3 reads the field service, and 2.4 the field protocol.
func as(protocol string) string { return "\tservice=" + protocol + "\tprotocol=" + protocol }

// reader waits for the answer to a request.
type reader func(*net.UnixConn) (Answer, error)

func (c *Client) ask(ctx context.Context, socket, request string, read reader) (Answer, error) {
	select {
	case c.waiting <- struct{}{}:
	case <-ctx.Done():
		return Answer{}, ctx.Err()
	}
	conn, err := net.DialTimeout("unix", socket, greetsWithin)
	if err != nil {
		<-c.waiting
		return Answer{}, err
	}
	var answer Answer
	var failure error
	ended, end := context.WithCancel(context.Background())
	go func() {
		answer, failure = exchange(conn.(*net.UnixConn), request, read)
		_ = conn.Close()
		<-c.waiting
		end()
	}()
	select {
	case <-ended.Done():
		return answer, failure
	case <-ctx.Done():
		holdOpen(ended, conn)
		return Answer{}, ctx.Err()
	}
}

func exchange(conn *net.UnixConn, request string, read reader) (Answer, error) {
	_ = conn.SetDeadline(time.Now().Add(greetsWithin))
	if _, err := fmt.Fprintf(conn, "VERSION\t1\t0\n%s\n", request); err != nil {
		return Answer{}, err
	}
	return read(conn)
}

func readAnswer(conn *net.UnixConn) (answer Answer, _ error) {
	lines := bufio.NewScanner(conn)
	for lines.Scan() {
		_ = conn.SetDeadline(time.Now().Add(answersWithin))
		if answer.add(strings.Split(lines.Text(), "\t")) {
			return answer, nil
		}
	}
	return answer, cmp.Or(lines.Err(), io.ErrUnexpectedEOF)
}

// add reads the fields of one line, and reports whether that was the last.
func (a *Answer) add(fields []string) (last bool) {
	switch fields[0] {
	case UserDB, PassDB:
		a.Found, a.fields = true, fields
		return true
	case "NOTFOUND", "DONE":
		return true
	case "LIST":
		if len(fields) > 2 {
			a.addName(fields[2])
		}
	case "FAIL":
		a.Failed = true
		for _, field := range fields {
			if reason, is := strings.CutPrefix(field, "reason="); is {
				a.Reason = reason
			}
		}
		return true
	}
	return false
}
