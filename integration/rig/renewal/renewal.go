// Package renewal lets the certificates of real mail servers expire and be renewed, and checks what
// status and clients get. It must not know the mail server. Begin reading at Site.Run.
package renewal

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/testcert"
	"roster/integration/rig/testmail"
	"roster/proto/reasons"
)

const bound = 2 * time.Minute

// Node is a mail host. Its daemons read the files in Dir.
type Node struct{ ID, Address, Dir string }

// Site is a cluster with valid certificates, in which First and Second serve IMAP, and Spare runs nothing.
type Site struct {
	*cluster.Cluster
	First, Second, Spare Node
	Daemons              []string
	// Idle is a session on First that has logged in.
	Idle *testmail.IMAP
	// Expired is called while the certificate of First has expired. It may be nil.
	Expired func()
}

// Says waits until status has a state, and a sentence with these values for each daemon.
func (s Site) Says(state, code string, values ...string) {
	s.Until(bound, fmt.Sprint("status is ", state, " with ", code, values), func(is *cluster.Status) error {
		for _, daemon := range s.Daemons {
			if is.State != state || !is.Sentences.Include(code, append(values, daemon)...) {
				return fmt.Errorf("%s: %s", is.State, is.Sentences)
			}
		}
		return nil
	})
}

// Fine waits until status is OK, and says nothing about certificates.
func (s Site) Fine() {
	s.Until(bound, "all certificates are valid", func(is *cluster.Status) error {
		for _, r := range is.Sentences {
			if is.State != "ok" || strings.HasPrefix(r.Code, reasons.MailCertificate) {
				return fmt.Errorf("%s: %s", is.State, is.Sentences)
			}
		}
		return nil
	})
}

func (n Node) takesClients(t *testing.T, want bool) {
	t.Helper()
	cluster.Until(t, bound, fmt.Sprint(n.ID, " takes clients: ", want), func() error {
		conn, err := net.DialTimeout("tcp", n.Address+":143", time.Second)
		if err == nil {
			_ = conn.Close()
		}
		if (err == nil) != want {
			return errors.Join(errors.New("not so"), err)
		}
		return nil
	})
}

// Run lets a certificate expire, renews it with a wrong key and with the right one, and then lets that of the spare expire.
func (s Site) Run(t *testing.T) {
	s.Fine()
	if err := s.Idle.Begin("IDLE"); err != nil {
		t.Fatal(err)
	}

	testcert.New(25 * time.Second).Write(s.First.Dir)
	s.Says("ok", reasons.MailCertificate, s.First.ID, "ends_soon")
	s.Says("degraded", reasons.MailCertificate, s.First.ID, "expired")
	s.First.takesClients(t, false)
	s.Second.takesClients(t, true)
	if s.Expired != nil {
		s.Expired()
	}

	renewed := testcert.New(testcert.Month)
	testcert.Pair{Certificate: renewed.Certificate, Key: testcert.New(0).Key}.Write(s.First.Dir)
	s.Says("degraded", reasons.MailCertificateFile, s.First.ID)

	s.CLI("freeze", "--no-restart", "--for", "1h", "--reason", "no reload").OK(t)
	renewed.Write(s.First.Dir)
	Site{Cluster: s.Cluster, Daemons: s.Daemons[:1]}.Says("frozen", reasons.MailCertificateOld, s.First.ID) // a new process of Postfix reads the file
	t.Log(s.CLI("status").Stdout, s.CLI("node", "get", s.First.ID).Stdout)
	s.CLI("unfreeze", "--all").OK(t)
	s.Fine()
	s.First.takesClients(t, true)

	testcert.New(-time.Second).Write(s.Spare.Dir)
	s.Says("degraded", reasons.MailCertificate, s.Spare.ID, "expired")
	if err := s.Idle.Finish("DONE"); err != nil {
		t.Fatalf("the session has not outlived the renewals: %v", err)
	}
}
