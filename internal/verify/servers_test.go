package verify

import (
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapserver"
	"github.com/emersion/go-imap/v2/imapserver/imapmemserver"
	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
	"golang.org/x/net/webdav"

	"roster/internal/slice"
	"roster/internal/verify/mark"
)

var quiet = log.New(io.Discard, "", 0)

type imapSession struct {
	*imapmemserver.UserSession
	node *node
}

func (n *node) serveIMAP(l net.Listener, config *tls.Config) {
	_ = imapserver.New(&imapserver.Options{
		TLSConfig: config, InsecureAuth: true, Logger: quiet, Caps: imap.CapSet{imap.CapIMAP4rev1: {}, imap.CapUIDPlus: {}},
		NewSession: func(*imapserver.Conn) (imapserver.Session, *imapserver.GreetingData, error) {
			return imapSession{imapmemserver.NewUserSession(n.store.user), n}, nil, nil
		},
	}).Serve(l)
}

func (s imapSession) Login(user, word string) error {
	if !s.node.admits(user, word) {
		return &imap.Error{Type: imap.StatusResponseTypeNo, Text: "not " + word}
	}
	return s.node.loginError
}

func (s imapSession) Idle(w *imapserver.UpdateWriter, stop <-chan struct{}) error {
	if s.node.deaf {
		<-stop
		return nil
	}
	return s.UserSession.Idle(w, stop)
}

func (s imapSession) Expunge(w *imapserver.ExpungeWriter, uids *imap.UIDSet) error {
	if s.node.readOnly {
		return nil
	}
	return s.UserSession.Expunge(w, uids)
}

type smtpSession struct {
	*node
	from string
}

func (n *node) serveSMTP(l net.Listener, config *tls.Config) {
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &smtpSession{node: n}, nil }))
	server.TLSConfig, server.AllowInsecureAuth, server.EnableDSN, server.ErrorLog = config, true, true, quiet
	_ = server.Serve(l)
}

func (*smtpSession) Reset()                   {}
func (*smtpSession) Logout() error            { return nil }
func (*smtpSession) AuthMechanisms() []string { return []string{sasl.Plain} }

func (s *smtpSession) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, word string) error {
		if !s.admits(user, word) {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

func (s *smtpSession) Mail(from string, _ *smtp.MailOptions) error {
	s.from = from
	return nil
}

func (s *smtpSession) Rcpt(to string, options *smtp.RcptOptions) error {
	s.site.mu.Lock()
	defer s.site.mu.Unlock()
	s.site.envelopes = append(s.site.envelopes, fmt.Sprintf("<%s> <%s> %s", s.from, to, options.Notify))
	if s.remembersFailure && to == strings.ToLower(to) {
		return &smtp.SMTPError{Code: 451, EnhancedCode: smtp.EnhancedCode{4, 3, 0}, Message: "Temporary lookup failure"}
	}
	return s.recipientError
}

func (s *smtpSession) Data(r io.Reader) error {
	text, err := io.ReadAll(r)
	if s.deliver != nil {
		s.deliver(text)
	} else {
		s.store.put(inbox, text)
	}
	return err
}

func (n *node) servePOP3(l net.Listener) {
	for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
		go n.pop3Session(textproto.NewConn(conn))
	}
}

func (n *node) pop3Session(c *textproto.Conn) {
	defer c.Close()
	var messages []stored
	var deleted []string
	for answer, command := "+OK", ""; c.PrintfLine("%s", answer) == nil && command != "QUIT"; {
		line, err := c.ReadLine()
		if err != nil {
			return
		}
		command, line, _ = strings.Cut(line, " ")
		var number, lines int
		_, _ = fmt.Sscan(line, &number, &lines) // most commands have fewer numbers
		switch answer = "+OK"; command {
		case "CAPA":
			answer = "-ERR"
			if n.onlySASL {
				answer = "+OK\r\nUSER\r\nSASL PLAIN XOAUTH2\r\n."
			}
		case "AUTH":
			_ = c.PrintfLine("+")
			line, _ = c.ReadLine()
			plain := strings.Split(string(must(base64.StdEncoding.DecodeString(line))), "\x00")
			if messages = n.store.messages(inbox); !n.admits(plain[1], plain[2]) {
				answer = "-ERR"
			}
		case "PASS":
			if messages = n.store.messages(inbox); n.onlySASL || !n.admits(address, line) {
				answer = "-ERR not " + line
			}
		case "STAT":
			answer = fmt.Sprintf("+OK %d 1", len(messages))
		case "TOP":
			answer = "+OK\r\n" + n.top(string(messages[number-1].text), lines) + "."
		case "RETR":
			answer = fmt.Sprintf("+OK\r\n%s\r\n.", messages[number-1].text)
		case "DELE":
			deleted = append(deleted, messages[number-1].id())
		case "QUIT":
			if len(deleted) > 0 {
				n.store.remove(deleted...)
			}
		}
	}
}

// top returns the lines for TOP.
func (n *node) top(message string, lines int) string {
	all := slices.Collect(strings.Lines(message + "\r\n"))
	if !n.topCountsHeader {
		lines += slices.Index(all, "\r\n") + 1
	}
	text := strings.Join(all[:min(cmp.Or(lines, len(all)), len(all))], "")
	if strings.Contains(text, privateText) {
		n.sentPrivateText.Store(true)
	}
	return text
}

func (n *node) serveHTTP(l net.Listener) {
	paths := http.NewServeMux()
	paths.Handle("/", cmp.Or[http.Handler](n.dav, &webdav.Handler{FileSystem: n.site.files, LockSystem: webdav.NewMemLS()}))
	paths.Handle("/.well-known/jmap", http.RedirectHandler(n.elsewhere+"/session", http.StatusTemporaryRedirect))
	paths.HandleFunc("OPTIONS /Microsoft-Server-ActiveSync", func(http.ResponseWriter, *http.Request) {})
	paths.Handle("/EWS/Exchange.asmx", cmp.Or[http.Handler](n.ews, answerEWS("NoError")))
	paths.HandleFunc("/api", n.answerJMAP)
	paths.HandleFunc("/session", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"apiUrl": "%s/api", "primaryAccounts": {"urn:ietf:params:jmap:mail": "a"}}`, n.elsewhere)
	})
	_ = (&http.Server{ErrorLog: quiet, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, word, _ := r.BasicAuth(); !n.admits(user, word) {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		paths.ServeHTTP(w, r)
	})}).Serve(l)
}

func (n *node) answerJMAP(w http.ResponseWriter, r *http.Request) {
	type object = map[string]any
	const header = "header:" + mark.Header + ":asText"
	var method string
	var arguments struct {
		IDs, Destroy []string
		Create       map[string]object
	}
	must(0, json.NewDecoder(r.Body).Decode(&struct{ MethodCalls [1][3]any }{[1][3]any{{&method, &arguments}}}))
	n.store.remove(arguments.Destroy...)
	for _, email := range arguments.Create {
		n.store.put(inbox, fmt.Appendf(nil, "%s: %s\r\n\r\n%s", mark.Header, email[header], email["bodyValues"]))
	}
	messages := n.store.messages(inbox, spam)
	ids, list := slice.Map(messages, stored.id), []object{}
	for _, m := range messages {
		if slices.Contains(arguments.IDs, m.id()) {
			parsed := must(mail.ReadMessage(strings.NewReader(string(m.text))))
			list = append(list, object{"id": m.id(), header: parsed.Header.Get(mark.Header), "bodyValues": string(must(io.ReadAll(parsed.Body)))})
		}
	}
	if method == "Mailbox/query" {
		ids = []string{inbox}
	}
	_ = json.NewEncoder(w).Encode(object{"methodResponses": [][]any{{method, object{"ids": ids, "list": list}, "0"}}})
}
