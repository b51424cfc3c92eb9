package groups

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"roster/integration/rig/require"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

const (
	unknown   = "nobody@example.org"
	noPenalty = "service anvil {\nunix_listener anvil-auth-penalty {\nmode = 0\n}\n}\n"
)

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
	n := newNode(t, correct()).withIncludeOfTheLastRelease().start()
	text, err := os.ReadFile(n.cfg.Include)
	must(t, err)
	away := regexp.MustCompile(`passdb.*\n(  .*\n)*  username_filter.*\n}\n`)
	if len(away.FindAll(text, -1)) != 2 {
		t.Fatalf("the newer passdbs are not in:\n%s", text)
	}
	earlier, _, _ := strings.Cut(string(text), "passdb roster-end") // only 2.4 has this line
	n.put("roster.conf", away.ReplaceAllString(earlier, ""))
	n.reload()
	n.own(all).routeTo(n, none).expect(nil)
	n.mustLogin("imap", ann)
}
