package platform

import (
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	"roster/integration/rig/accounts"
	"roster/integration/rig/platform"
	"roster/integration/rig/testmail"
)

const (
	ann, deniedUser, nobody = "ann@example.test", "zoe@example.test", "nobody@example.test"
	// Ports. Dovecot's submission has its own, beside that of Postfix.
	imapPort, pop3Port, sievePort, relayPort, submissionPort, mxPort = "143", "110", "4190", "1587", "587", "25"
)

// visitor uses all ways into the servers of one host.
type visitor struct{ *platform.Host }

// answers runs each operation for each kind of account through a host.
func (h visitor) answers() map[string]string {
	got := make(map[string]string)
	var lock sync.Mutex
	turns := make(chan struct{}, 6) // more new processes at once can make a probe time out on a busy machine
	for _, user := range []string{ann, "ANN@Example.TEST", "ann+tag@example.test", accounts.Alias(ann), accounts.Locked, deniedUser, accounts.Full, nobody} {
		var clients sync.WaitGroup
		for name, operation := range h.operations(user) {
			clients.Go(func() {
				turns <- struct{}{}
				answer := operation()
				<-turns
				lock.Lock()
				defer lock.Unlock()
				got[name+" "+user] = answer
			})
		}
		clients.Wait()
	}
	got["Sieve"] = h.filter(accounts.User(1))
	got["submission"] = fmt.Sprint(h.Platform.ClientOf(h.Net.Address).Send(ann))
	for _, user := range []string{ann, accounts.Locked, deniedUser} {
		got["delivery "+user] = fmt.Sprint(h.Platform.ClientOf(h.Net.Address).Receive(user))
	}
	return got
}

// operations is the list of all ways into Dovecot.
func (h visitor) operations(user string) map[string]func() string {
	all := map[string]func() string{
		"wrong password": func() string { return h.talk(imapPort).login("PLAIN", "\x00"+user+"\x00wrong").code() },
		"master user":    func() string { return h.talk(imapPort).login("PLAIN", user+"\x00boss\x00"+accounts.Password).code() },
		"APPEND":         func() string { return h.talk(imapPort).as(user).say("a APPEND INBOX {4+}\r\ntext").code() },
		"RCPT":           func() string { return h.offer(user, 100) },
		"large RCPT":     func() string { return h.offer(user, 2<<20) },
		"policy":         func() string { return h.askPolicy(user) },
		"LMTP": func() string {
			return h.socket("/run/dovecot/lmtp").say("", "LHLO client", "MAIL FROM:<>", "RCPT TO:<"+user+">").code()
		},
		"doveadm":      func() string { return h.doveadm(user) },
		"doveadm HTTP": func() string { return h.doveadmByHTTP(user) },
	}
	for port := range authCommands {
		all["PLAIN at "+port] = func() string { return h.talk(port).as(user).code() }
		all["LOGIN at "+port] = func() string { return h.talk(port).login("LOGIN", user, accounts.Password).code() }
	}
	return all
}

func (h visitor) offer(user string, size int) string {
	return h.talk(mxPort).say(fmt.Sprintf("MAIL FROM:<%s> SIZE=%d", platform.Far, size), "RCPT TO:<"+user+">").text()
}

// askPolicy asks the service that Postfix uses.
func (h visitor) askPolicy(user string) string {
	restrictions, _ := h.Try("postconf -h smtpd_recipient_restrictions") // without it, the socket is missing
	_, socket, _ := strings.Cut(strings.TrimSpace(restrictions), "unix:")
	d := h.socket("/var/spool/postfix/" + socket)
	if d.err == nil {
		fmt.Fprintf(d.conn, "protocol_state=RCPT\nrecipient=%s\nsize=100\n\n", user)
	}
	return d.say("").text()
}

func (h visitor) doveadm(user string) string {
	out, err := h.Command("doveadm", "mailbox", "list", "-u", user, "INBOX").Output()
	return fmt.Sprint(string(out), err)
}

func (h visitor) doveadmByHTTP(user string) string {
	client := http.Client{Timeout: platform.Bound, Transport: &http.Transport{DisableKeepAlives: true}}
	command := fmt.Sprintf(`[["mailboxList", {"user": %q, "mailboxMask": ["INBOX"]}, "a"]]`, user)
	answer, err := client.Post("http://doveadm:"+accounts.Password+"@"+h.Net.Address+":8080/doveadm/v1", "application/json", strings.NewReader(command))
	if err != nil {
		return err.Error()
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	return fmt.Sprint(string(text), err)
}

// scripts counts the scripts that filter has stored.
var scripts atomic.Int64

// filter stores a new script, and sends a message that it must sort.
func (h visitor) filter(user string) string {
	m := h.Platform.NewMessage(platform.Far, user)
	folder := fmt.Sprint("sorted", scripts.Add(1))
	script := fmt.Sprintf(`require ["fileinto", "mailbox"]; fileinto :create %q;`, folder)
	put := fmt.Sprintf("PUTSCRIPT %q {%d+}\r\n%s", folder, len(script), script)
	stored := h.talk(sievePort).as(user).say(put, fmt.Sprintf("SETACTIVE %q", folder)).code()
	return fmt.Sprint(stored, h.Platform.ClientOf(h.Net.Address).HandIn(m), h.Platform.AwaitStored(m, user, "."+folder))
}

// dialogue is a session of any protocol. Unlike a client, it expects no answer, and keeps the last one.
// After an error, it does nothing.
type dialogue struct {
	conn         *testmail.Conn
	port, answer string
	err          error
}

var (
	authCommands = map[string]string{
		imapPort: "a AUTHENTICATE %s", pop3Port: "AUTH %s", sievePort: "AUTHENTICATE %q", relayPort: "AUTH %s", submissionPort: "AUTH %s",
	}
	challenge = regexp.MustCompile(`^(\+ |334|"[\w=]*"$)`)
	lastLine  = regexp.MustCompile(`^(a |\* BYE|\+|-ERR|OK|NO|BYE|\d{3} |action=|"(|VXNl.*|UGFz.*)"$)`)
	// replyCode leaves out the texts, which have times and ids.
	replyCode = regexp.MustCompile(`^(\d{3} [\d.]+|a OK|\+OK|OK|a NO \[\w+\]|.*)`)
)

func (h visitor) socket(path string) *dialogue {
	connect := func(path string) (net.Conn, error) { return net.Dial("unix", path) }
	conn, err := testmail.Dialer{Connect: connect, Limit: platform.Bound}.Open(h.Path(path))
	return &dialogue{conn: conn, err: err}
}

// talk connects to a port, and starts TLS.
func (h visitor) talk(port string) *dialogue {
	before, after := []string{"", "EHLO mx.far.test", "STARTTLS"}, []string{"EHLO mx.far.test"}
	switch port {
	case imapPort:
		before, after = []string{"a STARTTLS"}, nil
	case pop3Port:
		before, after = []string{"", "STLS"}, nil
	case sievePort:
		before, after = []string{"", "STARTTLS"}, []string{""}
	}
	conn, err := testmail.Dialer{Limit: platform.Bound}.Open(net.JoinHostPort(h.Net.Address, port))
	d := &dialogue{conn: conn, port: port, err: err}
	d.say(before...)
	if d.err == nil {
		d.err = conn.Secure(h.Platform.Client().Verifying())
	}
	return d.say(after...)
}

// say sends each line that is not empty, and reads an answer for each.
func (d *dialogue) say(lines ...string) *dialogue {
	for _, line := range lines {
		if line != "" && d.err == nil {
			d.err = d.conn.WriteLine(line)
		}
		for d.answer = ""; d.err == nil && !lastLine.MatchString(d.answer); {
			d.answer, d.err = d.conn.ReadLine()
		}
	}
	return d
}

func (d *dialogue) as(user string) *dialogue {
	return d.login("PLAIN", "\x00"+user+"\x00"+accounts.Password)
}

func (d *dialogue) login(mechanism string, responses ...string) *dialogue {
	d.say(fmt.Sprintf(authCommands[d.port], mechanism))
	for _, response := range responses {
		line := base64.StdEncoding.EncodeToString([]byte(response))
		if d.port == sievePort {
			line = `"` + line + `"`
		}
		if challenge.MatchString(d.answer) {
			d.say(line)
		}
	}
	return d
}

// text ends the session, and returns the last answer or the error.
func (d *dialogue) text() string {
	if d.conn != nil {
		d.conn.Close()
	}
	if d.err != nil {
		return d.err.Error()
	}
	return strings.TrimSpace(d.answer)
}

func (d *dialogue) code() string { return replyCode.FindString(d.text()) }
