package guides

import (
	"testing"

	"roster/integration/rig/manual"
)

const (
	sharedAddress = "10.0.0.7"
	// probe is the test account of the page.
	probe = "probe@example.org"
)

// goingLive is the ending that all guides share. It needs the hosts lb and lb-b, activated nodes that
// serve IMAP and SMTP with the certificate tls.crt, and the account probe with the usual password.
var goingLive = []step{
	{page: production, section: "Two balancers", then: func(s *site) {
		for host := range s.hosts {
			s.sh(host, "echo "+sharedAddress+" mail.example.org >>/etc/hosts", "")
		}
		s.mailWorksAtTheSharedAddress("first")
	}},
	{page: production, section: "A verifier", then: func(s *site) {
		s.awaitItem("verifier", "closed", "")
		s.until("mail-1", "roster verify list -o json | grep -m 1 '\"via\": *\"mail.example.org'", "via", 1)
	}},
	{page: production, section: "Backups", then: func(s *site) {
		s.backupRestores("lb-b")
		s.until("mail-1", "roster doctor", `(?m)^4 items are open`, 1)
	}},
	{page: production, section: "The items", then: func(s *site) {
		s.sh("mail-1", "roster doctor\n", "")
		s.until("mail-1", "roster doctor -o json", `"state": *"accepted"`, 4)
		s.theOtherBalancerTakesOver()
	}},
}

func TestGoingLiveTakesFewCommands(t *testing.T) {
	var effort manual.Effort
	for _, step := range goingLive {
		for _, b := range blocks(t, step.page) {
			switch {
			case step.has(b) && b.Where == "each balancer":
				effort.Add(b, 2)
			case step.has(b):
				effort.Add(b, 1)
			}
		}
	}
	effort.AtMost(t, manual.Effort{Commands: 14})
}

// mailWorksAtTheSharedAddress submits a message with a word of its own, and finds it by IMAP.
func (s *site) mailWorksAtTheSharedAddress(word string) {
	s.t.Helper()
	const curl = "curl -fsS --max-time 20 --ssl-reqd --user " + probe + ":" + password
	s.until("mail-1", "for url in smtp://mail.example.org:587 smtps://mail.example.org; do printf 'From: "+probe+"\\r\\nSubject: "+word+"\\r\\n\\r\\nhello\\r\\n' | "+
		curl+" $url/client.example.org --mail-from "+probe+" --mail-rcpt "+probe+" -T - && echo sent && break; done", "(?m)^sent", 1)
	s.until("mail-1", curl+" imaps://mail.example.org/INBOX --request 'SEARCH SUBJECT "+word+"'", `SEARCH \d`, 1)
}

// backupRestores runs the unit as the timer will at night, and restores its snapshot on the same host.
func (s *site) backupRestores(host string) {
	s.t.Helper()
	s.sh(host, "systemctl is-enabled roster-backup.timer; systemctl is-active roster-backup.timer; rm /var/backups/roster/*; systemctl start roster-backup", "")
	s.sh(host, "roster member restore --from /var/backups/roster/*.snapshot --recovery-file mail.recovery --data trial "+
		"--name m1 --address 127.0.0.1:7401 --raft-address 127.0.0.1:7400", "")
}

// theOtherBalancerTakesOver stops HAProxy on the balancer that has the shared address, and then starts it again.
func (s *site) theOtherBalancerTakesOver() {
	s.t.Helper()
	hasAddress := "ip address | grep ' " + sharedAddress + "/'"
	active, other := "lb", "lb-b"
	if _, err := s.try(other, hasAddress, ""); err == nil {
		active, other = other, active
	}
	s.sh(active, hasAddress+"; systemctl stop haproxy", "")
	s.until(other, hasAddress, "inet", 1)
	s.mailWorksAtTheSharedAddress("second")
	s.sh(active, "systemctl start haproxy", "")
	s.until("mail-1", "roster doctor", "No item is open", 1)
}
