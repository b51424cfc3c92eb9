package stalwart

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
)

// roundsOverLimit is how many rounds through five nodes exceed 25 messages an hour, even if a new hour
// begins among them.
const roundsOverLimit = 11

// roundPause keeps a series of rounds below Stalwart's limit of HTTP requests for one account, which the
// manual's exemption does not lift.
const roundPause = 4 * time.Second

// twoRegions replaces the geographic preset, which needs more nodes in each region.
const twoRegions = `name: geographic
policy: {drain_delay: 2s}
pools:
  - {name: a-mailbox, services: [imap, pop3, jmap], count: 2, where: {region: a}}
  - {name: a-mail, services: [smtp, submission], count: 1, where: {region: a}}
  - {name: b-mailbox, services: [imap, pop3, webdav], count: 1, where: {region: b}}
  - {name: b-mail, services: [smtp, submission], count: 1, where: {region: b}}
`

func TestVerifyPassesUnderEachModelAndWithinTheDefaultLimits(t *testing.T) {
	require.Slow(t)
	models := []string{"service-specific", "weighted", "paired", "geographic", "unified"}
	s := startVerified(t, models[0], false)
	if s == nil {
		return
	}
	s.saveOwnMail()
	before := s.account()
	var status *cluster.Status
	for _, model := range models {
		if model == "geographic" {
			s.ApplyAccepting(s.File("regions.yaml", twoRegions)).OK(t)
		} else {
			s.begin(model)
		}
		status = s.settle(model)
		s.passesEverywhere(model, status)
		s.accountIs(before)
	}

	s.reachesLimit("without an exemption", s.office)
	s.accountIs(before)
	s.exemptOffice()
	for range roundsOverLimit {
		time.Sleep(roundPause) // Stalwart counts requests by the minute
		s.passesEverywhere("with the exemption", status)
	}
	s.reachesLimit("from another host", s.Network.Host())
	s.accountIs(before)
}

// As in the manual, Stalwart takes a PROXY header only from HAProxy, and bans other hosts that send one.
func TestVerifiersAboveTheLimitOfConnectionsDoNotFailBehindAProxy(t *testing.T) {
	require.Slow(t)
	s := startVerified(t, "unified", true)
	if s == nil {
		return
	}
	before := s.account()
	s.verify("alone", s.office).OK(t)
	s.flags = append(s.flags, "--via", netns.Hub, "--via-port", "jmap-tls=8080,webdav-tls=8081")
	var running sync.WaitGroup
	for range 3 { // together they exceed five SMTP connections a second
		running.Go(func() {
			if round := s.verify("beside two others", s.office); round.Code > 1 {
				t.Error(round)
			}
		})
	}
	running.Wait()
	s.exemptOffice()
	s.settle("unified")
	s.accountIs(before)
}

// verify makes one round, and prints the time of the whole command.
func (s *verifiedSite) verify(what string, from *netns.Host) (round cluster.Round) {
	s.t.Helper()
	began := time.Now()
	s.must(from.Do(func() (err error) {
		round, err = s.Verify(s.flags...)
		return err
	}))
	s.t.Logf("%s: %d endpoints in %v, exit code %d", what, len(round.Results), time.Since(began).Round(time.Second/10), round.Code)
	return round
}

func (s *verifiedSite) passesEverywhere(what string, status *cluster.Status) {
	s.t.Helper()
	round := s.verify(what, s.office)
	round.OK(s.t)
	for service := range ports {
		if ready := status.Services[service].Nodes; len(ready) == 0 || !slices.Equal(round.Passed(service), ready) {
			s.t.Errorf("%s: %s is ready on %v, and has passed on %v", what, service, ready, round.Passed(service))
		}
	}
}

// reachesLimit repeats rounds until no port takes a message. Nothing may fail, and all else must pass.
func (s *verifiedSite) reachesLimit(what string, from *netns.Host) {
	s.t.Helper()
	for range roundsOverLimit {
		round := s.verify(what, from)
		for _, r := range round.Results {
			sends := r.Service == "smtp-inbound" || r.Service == "submission"
			limited := sends && r.Obstacle == "caller_refused"
			if r.Outcome != "passed" && !limited {
				s.t.Fatal(round)
			}
		}
		if round.Code == 1 && len(round.Passed("smtp-inbound"))+len(round.Passed("submission")) == 0 {
			return
		}
	}
	s.t.Fatalf("%s: Stalwart has no limit", what)
}

// exemptOffice runs the manual's recipe, and waits until all nodes follow it.
func (s *verifiedSite) exemptOffice() {
	s.t.Helper()
	own := strings.NewReplacer("10.0.0.20", s.office.Address, "10.0.0.9", netns.Hub, "boss@example.org", fmt.Sprintf("'admin:%s'", password))
	script := ""
	for _, block := range manual.Read(s.t, "../..", "docs/mail-servers/stalwart/daily-work.md").Blocks {
		if strings.Contains(block.Text, "call '") {
			script += block.Text + "\n"
		}
	}
	script = strings.ReplaceAll(script, ":8080/", ":18080/") // JMAP has TLS at this site
	s.Hosts[s.like[0].GetId()].Run("sh", "-ec", own.Replace(script))
	cluster.Until(s.t, bound, "the exemption is in force", func() error {
		round := s.verify("after the recipe", s.office)
		if round.Code == 1 {
			return fmt.Errorf("%s", round)
		}
		round.OK(s.t)
		return nil
	})
}

// saveOwnMail gives the account an unread message, and one that a plain EXPUNGE would remove.
func (s *verifiedSite) saveOwnMail() {
	c, err := openMailbox(ann)
	s.must(err)
	defer c.Close()
	for i, flags := range [][]string{nil, {`\Deleted`}} {
		s.must(c.Append(fmt.Sprintf("Subject: own %d\r\n\r\ntext\r\n", i), flags...))
	}
}

func (s *verifiedSite) accountIs(before []string) {
	s.t.Helper()
	if difference := cmp.Diff(before, s.account()); difference != "" {
		s.t.Fatalf("the account has changed:\n%s", difference)
	}
}

// account lists the folders with their sizes, the flags in the inbox, and all that WebDAV shows.
func (s *verifiedSite) account() (all []string) {
	c, err := openMailbox(ann)
	s.must(err)
	defer c.Close()
	for _, command := range []string{`LIST "" * RETURN (STATUS (MESSAGES UNSEEN))`, "FETCH 1:* (UID FLAGS)"} {
		lines, err := c.Ask(command)
		s.must(err)
		all = append(all, lines...)
	}
	for _, kind := range []string{"cal", "card", "file"} {
		all = append(all, s.below("/dav/"+kind+"/"+strings.Replace(ann, "@", "%40", 1)+"/")...)
	}
	slices.Sort(all)
	return all
}

var href = regexp.MustCompile(`<D:response><D:href>([^<]+)`)

// below returns the paths of all that a WebDAV folder contains.
func (s *verifiedSite) below(folder string) (found []string) {
	request, err := http.NewRequest("PROPFIND", webScheme+front("webdav")+folder, nil)
	s.must(err)
	request.SetBasicAuth(ann, password)
	request.Header.Set("Depth", "1")
	answer, err := http.DefaultClient.Do(request)
	s.must(err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	s.must(err)
	entries := href.FindAllStringSubmatch(string(text), -1)
	if len(entries) == 0 {
		s.t.Fatalf("PROPFIND %s: %s %s", folder, answer.Status, text)
	}
	for _, entry := range entries {
		path := entry[1]
		found = append(found, path)
		if len(path) > len(folder) && strings.HasSuffix(path, "/") {
			found = append(found, s.below(path)...)
		}
	}
	return found
}

func (s *verifiedSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}
