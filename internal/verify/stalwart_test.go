package verify

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapserver"
	"github.com/pires/go-proxyproto"

	"roster/internal/verify/plan"
)

// Fetch hides the first message until the second one's header has been fetched, if the node says so.
func (s imapSession) Fetch(w *imapserver.FetchWriter, set imap.NumSet, options *imap.FetchOptions) error {
	if s.node.hidesFirst.Load() {
		if len(s.node.store.messages(inbox)) < 2 {
			return nil
		}
		set = imap.UIDSetNum(2)
		s.node.hidesFirst.Store(len(options.BodySection) == 0)
	}
	return s.UserSession.Fetch(w, set, options)
}

// Stalwart takes a UID before it stores the message, so a lower one may appear later.
func TestAMessageIsFoundThatAppearsAfterAHigherUID(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{}, plan.MX, plan.Submission, plan.IMAP).hidesFirst.Store(true)
	before := s.connections.Load()
	if round := s.expect(); int(s.connections.Load()-before) != len(round.GetResults())+1 {
		t.Error("only a further session has found it")
	}
	s.expectEmpty(s.store)
}

const privateText = "the tenth line of a real message"

// Stalwart counts the lines of TOP from the beginning of the header, and sends the whole message for 0.
func TestPOP3DownloadsNoRealMail(t *testing.T) {
	for _, countsHeader := range []bool{false, true} {
		t.Run(fmt.Sprint(countsHeader), func(t *testing.T) {
			s := newSite(t)
			server := s.add("a", &node{topCountsHeader: countsHeader}, plan.MX, plan.POP3)
			s.store.put(inbox, []byte("Subject: real\r\n\r\n"+strings.Repeat("text\r\n", 9)+privateText))
			s.expect()
			if server.sentPrivateText.Load() {
				t.Error("the body of a real message was fetched")
			}
		})
	}
}

func closeEach(l net.Listener) {
	for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
		_ = conn.Close()
	}
}

// Above its rate limit, Stalwart closes connections without a greeting. So does a balancer without nodes.
func TestAClosedConnectionFailsOnlyAtThePublicAddress(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{}, plan.MX, plan.IMAP)
	balancer := (&node{site: s, noTLS: true, closesAtOnce: true}).serve(plan.MX)
	s.config.Plan = plan.Options{Via: []string{"127.0.0.1"}, Ports: map[string]uint16{plan.MX: uint16(balancer.GetPort()), plan.IMAP: 0}}
	s.expect(" smtp-inbound GREETING")

	s.add("b", &node{closesAtOnce: true, proxy: proxyproto.SKIP}, plan.MX)
	s.expect("b smtp-inbound GREETING CALLER_REFUSED", " smtp-inbound GREETING CALLER_REFUSED")
}

// A busy server that greets late seems to wait for a header.
func TestAServerThatRefusesTheProxyHeaderIsTriedWithout(t *testing.T) {
	s := newSite(t)
	s.add("a", &node{proxy: proxyproto.SKIP})
	s.expect()
	for key := range s.passed {
		s.passed[key] = true
	}
	s.expect()
}
