package fakestalwart

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
)

func TestMain(m *testing.M) { await.NoLeaks(m) }

func TestMailReachesClientsOfAnotherNode(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1)
		s.start(2)
		client := s.node(2).Talk(t, 993, "TLS\n< * OK …\n> a LOGIN ann pw\n< a OK …\n> b IDLE\n< + …")
		s.send(1, "news")
		client.Say(t, "< * STATUS \"INBOX\" (MESSAGES 1 …)\n> DONE\n< b OK …\n> c FETCH 1 BODY[]\n< * 1 FETCH …\n< From: zoe@example.net\n< Subject: news\n< \n< )\n< c OK …")
		_, body := s.node(2).Request(t, 8080, "POST /jmap/", "ann:pw", `{"methodCalls":[["Email/query",{"calculateTotal":true},"0"]]}`)
		if !strings.Contains(body, `"total":1`) {
			t.Error(body)
		}
	})
}

func TestATrustedProxyMustSendItsHeader(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		must(t, edit(s.Store, "objects", func(o *objects) {
			o.update("x:SystemSettings", "singleton", object{"proxyTrustedNetworks": object{"192.0.2.0/24": true}})
		}))
		s.start(1)
		conn, err := s.node(1)(143)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		_ = conn.SetReadDeadline(time.Now().Add(time.Hour))
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("without a header: %v", err)
		}
		s.node(1).Talk(t, 143, "> PROXY TCP4 198.51.100.1 10.0.0.11 4000 143\n< * OK …")
	})
}
