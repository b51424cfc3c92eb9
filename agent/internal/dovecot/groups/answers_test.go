package groups

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"roster/integration/require"
	"roster/internal/quotapolicy"
	"roster/internal/usergroup"
	v1 "roster/proto/roster/v1"
)

const (
	unknown   = "nobody@example.org"
	noPenalty = "service anvil {\nunix_listener anvil-auth-penalty {\nmode = 0\n}\n}\n"
)

// provider starts a Dovecot with quota, Sieve and a directory, with or without Roster's part.
func provider(t *testing.T, directory func(*node) string, withRoster bool) *node {
	n := newNode(t, "")
	n.put("denied", denied+":\n")
	config := noPenalty + "auth_mechanisms = plain login\nmail_uid = 65534\nmail_gid = 65534\nmail_home = DIR/mail/%{user}\n" +
		"mail_plugins = quota\nlmtp_rcpt_check_quota = yes\nprotocol lmtp {\nmail_plugins = quota sieve\n}\n" +
		pick("plugin {\nquota = count\nquota_vsizes = yes\nquota_rule = *:storage=50k\nsieve = file:~/sieve;active=~/.sieve\n}\n",
			"quota_storage_size = 50k\nquota user {\n}\nsieve_script personal {\npath = ~/sieve\nactive_path = ~/.sieve\n}\n") +
		db("passdb", "denied", "FILE/denied"+deniesLogins()) + directory(n)
	if withRoster {
		n.configure(config + include)
	} else {
		n.configure(strings.ReplaceAll(config, goOn[1:], ""))
	}
	return n.start()
}

// fill gives the full account a message above its quota.
func (n *node) fill() *node {
	save := n.doveadm("-o", "mail_plugins=", "save", "-u", full)
	save.Stdin = strings.NewReader("Subject: large\n\n" + strings.Repeat("text\n", 20000))
	if out, err := save.CombinedOutput(); err != nil {
		n.t.Fatalf("%v: %s", err, out)
	}
	return n
}

var replyCode = regexp.MustCompile(`^(\d{3} [\d.]+|a OK|\+OK|OK|.*)`)

func (c *client) code() string {
	_ = c.Close()
	return strings.TrimSpace(replyCode.FindString(c.answer))
}

// answers runs each operation for each kind of account through a node.
func (n *node) answers() map[string]string {
	got := make(map[string]string)
	var lock sync.Mutex
	var clients sync.WaitGroup
	try := func(what string, operation func() string) {
		clients.Go(func() {
			answer := operation()
			lock.Lock()
			defer lock.Unlock()
			got[what] = answer
		})
	}
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	for _, user := range []string{ann, "ANN@Example.ORG", "ann+tag@example.org", alias, locked, denied, full, unknown} {
		for protocol := range ports {
			try(protocol+" "+user, func() string { return n.login(protocol, user, "pw").code() })
		}
		try("wrong password "+user, func() string { return n.login("imap", user, "wrong").code() })
		try("LOGIN "+user, func() string {
			c := n.dial("imap").say("a AUTHENTICATE LOGIN").say(encode(user))
			if strings.HasPrefix(c.answer, "+") {
				c.say(encode("pw"))
			}
			return c.code()
		})
		try("doveadm "+user, func() string { return fmt.Sprint(n.doveadm("mailbox", "list", "-u", user).Run()) })
		try("policy "+user, func() string {
			server := quotapolicy.LMTP{Socket: n.dir + "/run/lmtp", Within: time.Minute}
			var out strings.Builder
			err := quotapolicy.Serve(n.t.Context(), strings.NewReader("protocol_state=RCPT\nrecipient="+user+"\n\n"), &out, server)
			return fmt.Sprint(out.String(), err)
		})
		clients.Wait()
	}
	const script = `require ["fileinto", "mailbox"]; fileinto :create "sorted";`
	got["script"] = n.mustLogin("sieve", ann).say(fmt.Sprintf("PUTSCRIPT \"s\" {%d+}\r\n%s", len(script), script)).say(`SETACTIVE "s"`).code()
	for _, user := range []string{alias, locked, denied} {
		got["delivery "+user] = fmt.Sprint(n.mustLogin("lmtp", user).deliver())
	}
	return got
}

func TestEachNodeGivesTheAnswersOfADovecotWithoutRoster(t *testing.T) {
	require.Real(t)
	t.Parallel()
	for name, directory := range map[string]func(*node) string{"SQL": inSQL, "LDAP": inLDAP} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want := provider(t, directory, false).fill().answers()
			for what, begins := range map[string]string{
				"imap " + alias: "a OK", "imap " + locked: "a NO", "imap " + denied: "a NO", "LOGIN " + denied: "a NO",
				"lmtp " + unknown: "550", "policy " + full: "action=552", "policy " + ann: "action=DUNNO",
			} {
				if !strings.HasPrefix(want[what], begins) {
					t.Errorf("without Roster, %s gives %q", what, want[what])
				}
			}
			owner, other := provider(t, directory, true), provider(t, directory, true)
			owner.own(all).routeTo(owner, none).fill()
			other.own(none).routeTo(owner, none).expect(nil)
			for through, n := range map[string]*node{"the owner": owner, "another node": other} {
				if diff := cmp.Diff(want, n.answers()); diff != "" {
					t.Errorf("through %s:\n%s", through, diff)
				}
			}
			sorted, _ := filepath.Glob(owner.dir + "/mail/" + ann + "/Maildir/.sorted/[nc][eu][wr]/*")
			if len(sorted) != 2 || len(owner.messages(locked)) != 2 {
				t.Errorf("the owner has %v and %v", sorted, owner.messages(locked))
			}
			if homes, _ := os.ReadDir(other.dir + "/mail"); len(homes) > 0 {
				t.Errorf("the other node opened %v", homes)
			}
			t.Logf("%d answers", len(want))
		})
	}
}

func TestRoutesByTheNameAloneInventNoUserAndAcceptNoLogin(t *testing.T) {
	require.Real(t)
	t.Parallel()
	asksThePassdb := strings.NewReplacer("allow_all_users=yes", "", "static_allow_all_users = yes", "").Replace(static())
	config := noPenalty + passdb() + db("userdb", "a", asksThePassdb+goOn) + include
	owner, other := newNode(t, config).start().own(all), newNode(t, config).start()
	for _, n := range []*node{owner, other} {
		if c := n.routeTo(owner, none).login("lmtp", unknown, ""); !strings.HasPrefix(c.answer, "550") {
			t.Errorf("an unknown recipient at %s: %q", n.ip, c.answer)
		}
		for _, password := range []string{"pw", "wrong"} {
			err := n.doveadm("auth", "test", "-x", pick("service", "protocol")+"=lmtp", ann, password).Run()
			if (err == nil) != (password == "pw") {
				t.Errorf("the password %s at %s: %v", password, n.ip, err)
			}
		}
	}
	lost := usergroup.Routes{By: v1.Grouping_GROUPING_BY_DOMAIN}
	for group := range lost.To {
		lost.To[group] = owner.ip + ":7530"
	}
	must(t, other.Route(t.Context(), lost))
	for user, want := range map[string]string{unknown: "4", inventedUser + "@roster.invalid": "550"} {
		if c := other.login("lmtp", user, ""); !strings.HasPrefix(c.answer, want) {
			t.Errorf("while the owner is lost, %s gets %q", user, c.answer)
		}
	}
}

func TestADovecotWithThePartOfAnEarlierRosterStaysProven(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := newNode(t, correct()).start()
	text, err := os.ReadFile(n.cfg.Include)
	must(t, err)
	away := regexp.MustCompile(`passdb.*\n(  .*\n)*  username_filter.*\n}\n`)
	if len(away.FindAll(text, -1)) != 2 {
		t.Fatalf("the newer passdbs are not in:\n%s", text)
	}
	n.put("roster.conf", away.ReplaceAllString(string(text), ""))
	n.reload()
	n.own(all).routeTo(n, none).expect(nil)
	n.mustLogin("imap", ann)
}
