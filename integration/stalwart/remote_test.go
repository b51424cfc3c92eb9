package stalwart

import (
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/testmail"
)

const remotePort = 2525

// remote is the mail server of other domains. It keeps a message even if the sender leaves before
// the confirmation.
type remote struct {
	// confirmAfter is its pause before it confirms a message.
	confirmAfter atomic.Int64

	mu sync.Mutex
	// senders has the address from which each copy came, by subject.
	senders map[string][]string
}

// relayToRemote makes Stalwart send all mail for other domains to the remote server.
func relayToRemote(server program.Program, now program.Settings) error {
	_, err := now.Create("x:MtaRoute", program.Object{"@type": "Local", "name": "local"})
	_, err2 := now.Create("x:MtaRoute", program.Object{"@type": "Relay", "name": "mx", server.Name("MtaRoute.host"): netns.Hub, "port": remotePort, "protocol": "smtp"})
	return errors.Join(err, err2)
}

func newRemote(t *testing.T) *remote {
	l, err := net.Listen("tcp", net.JoinHostPort(netns.Hub, strconv.Itoa(remotePort)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	r := &remote{senders: map[string][]string{}}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go r.serve(conn)
		}
	}()
	return r
}

func (r *remote) serve(conn net.Conn) {
	c := textproto.NewConn(conn)
	defer c.Close()
	for answer := "220 mx.example.net"; c.PrintfLine("%s", answer) == nil; {
		line, err := c.ReadLine()
		if answer = "250 ok"; err != nil || line == "QUIT" {
			return
		}
		if line == "DATA" && c.PrintfLine("354 go on") == nil {
			header, _ := c.ReadMIMEHeader()
			if _, err := c.ReadDotBytes(); err != nil {
				return
			}
			r.mu.Lock()
			r.senders[header.Get("Subject")] = append(r.senders[header.Get("Subject")], conn.RemoteAddr().(*net.TCPAddr).IP.String())
			r.mu.Unlock()
			time.Sleep(time.Duration(r.confirmAfter.Load())) // a slow server
		}
	}
}

// heardFrom reports whether a message has come from an address.
func (r *remote) heardFrom(address string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, from := range r.senders {
		if slices.Contains(from, address) {
			return true
		}
	}
	return false
}

// got waits for messages, and returns the address from which each came. The test fails for a second copy.
func (r *remote) got(t *testing.T, subjects []string) (senders map[string]int) {
	t.Helper()
	err := await.Holds(bound, pace, func() error {
		r.mu.Lock()
		defer r.mu.Unlock()
		senders = map[string]int{}
		for _, subject := range subjects {
			if from := r.senders[subject]; len(from) != 1 {
				return fmt.Errorf("%s came from %v", subject, from)
			}
			senders[r.senders[subject][0]]++
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return senders
}

// submit sends messages as ann, in one session.
func submit(host, to string, subjects ...string) error {
	c, err := testmail.Dialer{Patience: bound}.SMTP(net.JoinHostPort(host, strconv.Itoa(ports["submission"])))
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	err = errors.Join(c.StartTLS(testmail.AnyCertificate()), c.Login(ann, password))
	for _, subject := range subjects {
		if err != nil {
			break
		}
		err = transfer(c, ann, to, subject)
	}
	return err
}

func transfer(c *testmail.SMTP, from, to, subject string) error {
	return c.Send(from, to, fmt.Sprintf("From: %s\r\nMessage-ID: <%s@sender.test>\r\nSubject: %[2]s\r\n\r\nhello\r\n", from, subject))
}
