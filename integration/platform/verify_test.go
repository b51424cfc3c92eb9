package platform

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/accounts"
	"roster/integration/rig/netns"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
)

const probe = "zoe@" + accounts.Domain

type verifyResult struct{ Node, Via, Service, Address, Outcome, Step, Obstacle, Answer string }

type verifyRound struct {
	Duration, Failure string
	Results           []verifyResult
	code              int
}

func (p *fixture) verifyCommand(password string, more ...string) []string {
	file := p.File(password+".password", password+"\r\n")
	return append([]string{"verify", "--user", probe, "--password-file", file, "--tls-ca", filepath.Join(p.Shared, "root.pem")}, more...)
}

func (p *fixture) verify(password string, more ...string) verifyRound {
	p.T.Helper()
	result := p.CLI(p.verifyCommand(password, append(more, "-o", "json")...)...)
	round := verifyRound{code: result.Code}
	if err := json.Unmarshal([]byte(result.Stdout), &round); err != nil {
		p.T.Fatalf("%v: %s", err, result)
	}
	return round
}

// others returns the results that have not passed.
func (r verifyRound) others() (all []string) {
	for _, result := range r.Results {
		if result.Outcome != "passed" {
			all = append(all, fmt.Sprint(result.Node+result.Via, " ", result.Service, " ", result.Outcome, " ", result.Step))
		}
	}
	return all
}

// probesMail returns the names of the account's message files, which end with their flags.
func (p *fixture) probesMail() (names []string) {
	p.T.Helper()
	p.Must(filepath.WalkDir(filepath.Join(p.Shared, "store", accounts.Domain, "zoe"), func(path string, entry fs.DirEntry, err error) error {
		if folder := filepath.Base(filepath.Dir(path)); folder == "new" || folder == "cur" {
			names = append(names, strings.TrimSuffix(entry.Name(), ":2,"))
		}
		return err
	}))
	slices.Sort(names)
	return names
}

// giveProbeMail stores an unread message and a deleted one, and returns a check that only they are there.
func (p *fixture) giveProbeMail() (check func()) {
	p.Hosts[0].Sh(`for subject in unread deleted; do echo "Subject: $subject" | doveadm save -u ` + probe + `; done
doveadm flags add -u ` + probe + ` '\Deleted' mailbox INBOX subject deleted`)
	before := p.probesMail()
	return func() {
		p.T.Helper()
		if after := p.probesMail(); len(before) != 2 || !slices.Equal(before, after) {
			p.T.Errorf("the mailbox had %v, and has %v", before, after)
		}
	}
}

func (p *fixture) countInLogs(program, text string) (count int) {
	for _, h := range p.Hosts {
		count += strings.Count(h.Log(program), text)
	}
	return count
}

func TestVerifyNamesANodeThatDiscardsMailAndLeavesTheMailboxAsItWas(t *testing.T) {
	require.Long(t)
	p := start(t, platform.Options{})
	if p == nil {
		return
	}
	defer p.giveProbeMail()()
	table := p.CLI(p.verifyCommand(accounts.Password, "--via", netns.Hub)...)
	if t.Log(table); table.Code != 0 {
		t.Fatal("the healthy platform does not pass")
	}

	p.Hosts[1].Sh(unseenFaults["filter-discards"])
	round := p.verify(accounts.Password, "--patience", "4s")
	// The balancer may choose either node for a message, so only the results of the nodes are fixed.
	round.Results = slices.DeleteFunc(round.Results, func(r verifyResult) bool { return r.Via != "" })
	want := []string{"mail-2 smtp-inbound failed arrive", "mail-2 submission failed arrive"}
	if round.code != 2 || !slices.Equal(round.others(), want) {
		t.Errorf("with a filter that discards mail: %+v", round)
	}

	round = p.verify("wrong-word")
	if attempts := p.countInLogs("dovecot", "auth failed") + p.countInLogs("postfix", "authentication failed"); round.code != 3 || attempts > 1 {
		t.Errorf("a wrong password was tried %d times: %+v", attempts, round)
	}
}

// unseenFaults lose mail after the server has accepted it.
var unseenFaults = map[string]string{
	"filter-discards": withSetting("header_checks=static:DISCARD"),
	"wrong-transport": withSetting(`"transport_maps=static:smtp:[$BACKEND]"`),
	"sieve-discards":  `cd /etc/dovecot; echo 'discard;' >junk.sieve; touch -d '1 minute ago' junk.sieve; sievec junk.sieve`,
}

func withSetting(setting string) string {
	return "postconf -e " + setting + "; touch -d '1 minute ago' /etc/postfix/main.cf; postfix reload"
}
