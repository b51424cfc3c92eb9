package probe_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/health/probe"
	v1 "roster/proto/roster/v1"
)

// startingServer is an IMAP server in memory. Its port opens at opens, and it answers from answers on.
type startingServer struct {
	opens, answers time.Time
	needsHeader    bool
	headers        atomic.Int64
	running        sync.WaitGroup
}

func (s *startingServer) dial(context.Context, string, string) (net.Conn, error) {
	if time.Now().Before(s.opens) {
		time.Sleep(100 * time.Millisecond)
		return nil, syscall.ECONNREFUSED
	}
	client, server := net.Pipe()
	lines := make(chan string, 1000) // like the buffer of a socket
	s.running.Go(func() {
		defer close(lines)
		for in := bufio.NewScanner(server); in.Scan(); {
			lines <- in.Text()
		}
	})
	s.running.Go(func() { s.serve(server, lines) })
	return client, nil
}

func (s *startingServer) serve(conn net.Conn, lines <-chan string) {
	defer conn.Close()
	time.Sleep(time.Until(s.answers))
	if s.needsHeader && !strings.HasPrefix(<-lines, "PROXY") {
		return
	}
	fmt.Fprint(conn, "* OK [CAPABILITY IMAP4rev1] ready\r\n")
	for line := range lines {
		tag, _, _ := strings.Cut(line, " ")
		if tag == "PROXY" {
			s.headers.Add(1)
			continue
		}
		fmt.Fprintf(conn, "* CAPABILITY IMAP4rev1\r\n%s OK done\r\n", tag)
	}
}

func TestAPortThatIsNotReadyYetIsNotTakenForOneThatNeedsAHeader(t *testing.T) {
	e := &v1.Endpoint{Service: "imap", Host: "127.0.0.1", Port: 143, ProxyProtocol: v1.ProxyProtocol_PROXY_PROTOCOL_V1}
	for wait := 50 * time.Millisecond; wait < 20*time.Second; wait += 450 * time.Millisecond {
		for _, c := range []struct{ opensLate, needsHeader bool }{{true, false}, {false, false}, {true, true}, {false, true}} {
			synctest.Test(t, func(t *testing.T) {
				s := &startingServer{answers: time.Now().Add(wait), needsHeader: c.needsHeader}
				if c.opensLate {
					s.opens = s.answers
				}
				defer s.running.Wait()
				p := probe.Prober{Dial: s.dial, HeaderOptional: true}
				for time.Now().Before(s.answers) {
					if err := p.Check(t.Context(), e); !c.needsHeader && errors.Is(err, probe.ErrSetting) {
						t.Errorf("%+v after %v: the check blames a setting: %v", c, wait, err)
					}
				}
				s.running.Wait()
				s.headers.Store(0)
				if err := p.Check(t.Context(), e); err != nil || s.headers.Load() > 0 {
					t.Errorf("%+v after %v: %v, and %d needless headers", c, wait, err, s.headers.Load())
				}
			})
		}
	}
}
