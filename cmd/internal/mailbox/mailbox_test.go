package mailbox

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"
	"go.uber.org/goleak"

	"roster/agent/daemon"
	"roster/agent/daemon/builtin"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	v1 "roster/proto/roster/v1"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// client is a connection to a service of its own builtin driver.
type client struct {
	t       *testing.T
	service string
	driver  *builtin.Driver
	conn    net.Conn
	in      *bufio.Reader
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func connect(t *testing.T, server *Server, service string) *client {
	t.Helper()
	port := loopback.Ports(t, 1)[0]
	claim := &v1.ServiceClaim{Name: service, Endpoints: []*v1.Endpoint{{Host: "127.0.0.1", Port: uint32(port)}}}
	driver, err := builtin.New(daemon.Spec{Services: []*v1.ServiceClaim{claim}})
	must(t, err)
	driver.ServeWith(server.Serve)
	must(t, driver.Set(t.Context(), daemon.Set{service: daemon.Open}))
	conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	must(t, err)
	t.Cleanup(func() { _, _ = driver.Close(), conn.Close() })
	must(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	return &client{t: t, service: service, driver: driver, conn: conn, in: bufio.NewReader(conn)}
}

// say sends lines, and then reads up to a line that has want.
func (c *client) say(lines, want string) *client {
	c.t.Helper()
	_, err := io.WriteString(c.conn, strings.ReplaceAll(lines, "\n", "\r\n"))
	must(c.t, err)
	for heard := ""; !strings.Contains(heard, want); {
		line, err := c.in.ReadString('\n')
		if heard += line; err != nil {
			c.t.Fatalf("%s: wanted %q, heard %q and %v", c.service, want, heard, err)
		}
	}
	return c
}

func (c *client) drain() *client {
	c.t.Helper()
	must(c.t, c.driver.Set(c.t.Context(), daemon.Set{c.service: daemon.Closed}))
	return c
}

func (c *client) awaitSessions(want uint32) {
	c.t.Helper()
	must(c.t, await.Holds(time.Minute, time.Millisecond, func() error {
		seen, err := c.driver.Observe(c.t.Context())
		if n := *seen.Services[c.service].Sessions; n != want {
			return fmt.Errorf("%s has %d sessions, not %d", c.service, n, want)
		}
		return err
	}))
}

const (
	envelope  = "EHLO a.test\nMAIL FROM:<>\nRCPT TO:<anybody@example.test>\n"
	message   = "DATA\nSubject: hello\n\n..dot\n.\n"
	imapInbox = "a LOGIN any any\nb SELECT INBOX\n"
	pop3Login = "USER any\nPASS any\n"
)

func request(line, body string) string {
	return fmt.Sprintf("%s HTTP/1.1\nHost: a\nAuthorization: Basic YTpi\nContent-Length: %d\n\n%s", line, len(body), body)
}

func jmapCall(method, arguments string) string {
	return request("POST /jmap/api", fmt.Sprintf(`{"methodCalls":[[%q,%s,"0"]]}`, method, arguments))
}

func TestAllNodesAndProtocolsShareOneInbox(t *testing.T) {
	store := NewStore()
	node := func(service string) *client { return connect(t, NewServer(store), service) }
	idle := node("imap").say(imapInbox+"c IDLE\n", "+ ")
	node("smtp-inbound").say(envelope+message, "queued")
	idle.say("", "* 1 EXISTS")
	node("jmap").say(jmapCall("Email/get", `{"properties":["subject"]}`), "hello")
	node("pop3").say(pop3Login+"RETR 1\n", "\n..dot").say("RETR 2\n", "-ERR").say("DELE 1\nQUIT\n", "+OK bye")
	idle.say("", "* 1 EXPUNGE")

	node("jmap").say(jmapCall("Email/set", `{"create":{"a":{"subject":"second"}}}`), "m2")
	idle.say("", "* 1 EXISTS").say("DONE\nd FETCH 1 BODY[]\n", "Subject: second")
	idle.say("e STORE 1 +FLAGS (\\Deleted)\nf EXPUNGE\n", "f OK")
	node("pop3").say(pop3Login+"STAT\n", "+OK 0 0")
}

func TestAServerWithoutItsStoreGreetsAndRefusesWork(t *testing.T) {
	for service, c := range map[string]struct{ probe, greeting, work, refusal, success string }{
		"smtp-inbound": {"", "220 ", envelope + message, "451 4.3.0", "queued"},
		"imap":         {"", "* OK", imapInbox, "a NO [UNAVAILABLE]", "b OK"},
		"pop3":         {"", "+OK", pop3Login, "-ERR [SYS/TEMP]", "+OK logged in"},
		"jmap":         {"GET /jmap HTTP/1.1\nHost: a\n\n", " 401 ", request("GET /jmap", ""), " 503 ", " 200 "},
		"webdav":       {request("OPTIONS /dav/", ""), " 200 ", request("PUT /dav/a", "a"), " 503 ", " 201 "},
	} {
		server := NewServer(NewStore())
		server.Detach()
		connect(t, server, service).say(c.probe, c.greeting).say(c.work, c.refusal)
		server.Attach()
		connect(t, server, service).say(c.work, c.success)
	}
}

func TestOnlyTheAccountForVerifyNeedsItsPassword(t *testing.T) {
	server := NewServer(NewStore())
	connect(t, server, "imap").say("a LOGIN "+User+" x\n", "a NO [AUTHENTICATIONFAILED]").say("b LOGIN ann x\n", "b OK")
	connect(t, server, "pop3").say("USER "+User+"\nPASS x\n", "-ERR [AUTH]").say("PASS "+Password+"\n", "+OK")
}

func TestTheDriverStillCountsDrainsAndEndsSessions(t *testing.T) {
	server := NewServer(NewStore())
	connect(t, server, "smtp-inbound").say(envelope, "anybody").drain().say(message, "queued").say("MAIL FROM:<>\n", "421 ").awaitSessions(0)
	connect(t, server, "webdav").say(request("PROPFIND /", ""), " 207 ").drain().awaitSessions(0)

	idle := connect(t, server, "imap").say(imapInbox, "b OK").drain().say("c IDLE\n", "+ ")
	idle.awaitSessions(1)
	must(t, idle.driver.EndSessions(t.Context(), "imap", 1))
	idle.awaitSessions(0)

	connect(t, server, "managesieve").say("", "IMPLEMENTATION") // the driver's own server
}

func TestAFullInboxDropsItsOldestMessages(t *testing.T) {
	for size, fit := range map[int]int{1: maxMessages, maxMessageSize: maxInboxSize / maxMessageSize} {
		store := NewStore()
		for range fit + 2 {
			_, err := store.add(make([]byte, size), &imap.AppendOptions{})
			must(t, err)
		}
		if left := store.list(); len(left) != fit || left[0].UID != 3 {
			t.Errorf("%d messages of %d bytes are left, from number %d", len(left), size, left[0].UID)
		}
		connect(t, NewServer(store), "imap").say(imapInbox, fmt.Sprintf("* %d EXISTS", fit))
	}
}

func TestClientsCannotExceedTheLimits(t *testing.T) {
	server := NewServer(NewStore())
	large := strings.Repeat("0123456789\n", maxMessageSize/10)
	connect(t, server, "smtp-inbound").say(envelope+"DATA\n"+large+".\n", "queued")
	connect(t, server, "imap").say(imapInbox, "* 0 EXISTS").say("c CREATE more\n", "c NO").say("d APPEND INBOX {2000000}\n", "d NO")

	files := connect(t, server, "webdav")
	for i := range maxFiles {
		files.say(request(fmt.Sprint("PUT /dav/", i), "a"), " 201 ")
	}
	files.say(request("PUT /dav/more", "a"), " 507 ").say(request("MKCOL /dav/more", ""), " 405 ")
	files.say(request("PUT /dav/0", strings.Repeat("a", maxFileSize+1)), " 413 ")
}
