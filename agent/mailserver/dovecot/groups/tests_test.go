package groups

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"roster/integration/rig/require"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// probe has the same home as ann.
const probe = "probe383@example.org"

var (
	testGroup   = none.With(usergroup.Test)
	unknownUser = regexp.MustCompile(`.*example.org.*unknown user.*`)
)

func (n *node) addUsers(users ...string) *node {
	text, err := os.ReadFile(n.dir + "/users")
	must(n.t, err)
	for _, user := range users {
		text = fmt.Appendf(text, "%s:{PLAIN}pw:65534:65534::DIR/mail/%[1]s\n", user)
	}
	n.put("users", string(text))
	return n
}

// follow gives a node its part of a table, in which one node has all users and another the test group.
func (n *node) follow(by v1.Grouping, account string, ofUsers, ofTests *node) {
	routes := usergroup.Routes{By: by, Tests: usergroup.TestsOf([]string{usergroup.Hash(by, account)}), WantsTests: true}
	for group := range routes.To {
		routes.To[group] = ofUsers.cfg.Address
	}
	routes.To[usergroup.Test] = ofTests.cfg.Address
	var owned usergroup.Set
	if n == ofUsers {
		owned = all
	}
	if n == ofTests {
		owned = owned.Or(testGroup)
	}
	must(n.t, n.Own(n.t.Context(), by, routes.Tests, owned))
	must(n.t, n.Route(n.t.Context(), routes))
}

func TestATestAccountMovesWithoutTheOtherUsersOfItsHome(t *testing.T) {
	require.Real(t)
	t.Parallel()
	for _, c := range []struct {
		by                 v1.Grouping
		account, neighbour string
	}{{byName, probe, ann}, {v1.Grouping_GROUPING_BY_DOMAIN, "probe@roster-test.example.org", "ann@d106.example.org"}} {
		t.Run(c.by.String(), func(t *testing.T) {
			t.Parallel()
			if usergroup.Of(c.by, c.account) != usergroup.Of(c.by, c.neighbour) {
				t.Fatal("they have different homes")
			}
			start := func() *node {
				return newNode(t, correct()+"auth_verbose = yes\n").addUsers(probe, "probe@roster-test.example.org", "ann@d106.example.org").start()
			}
			home, next := start(), start()
			if g := home.Guard(t.Context(), nil); !g.GetProven() || !g.GetSeparatesTests() {
				t.Fatal(g)
			}
			home.follow(c.by, c.account, home, home)
			next.follow(c.by, c.account, home, home)
			stays, leaves := next.mustLogin("imap", c.neighbour), next.mustLogin("imap", c.account)

			next.follow(c.by, c.account, home, next)
			home.follow(c.by, c.account, home, next)
			eventually(t, "the test group closes", func() bool {
				open, err := home.Release(t.Context(), c.by, testGroup)
				return err == nil && open == none.With(usergroup.Of(c.by, c.neighbour))
			})
			if !stays.say("a NOOP").ok() || leaves.say("a NOOP").ok() {
				t.Errorf("the neighbour gets %q, and the account %q", stays.answer, leaves.answer)
			}
			for _, n := range []*node{home, next} {
				for _, user := range []string{c.account, c.neighbour} {
					for _, protocol := range logins {
						n.mustLogin(protocol, user)
					}
					if out, err := n.inboxStatus("-u" + user); err != nil || !n.mustLogin("lmtp", user).deliver() {
						t.Errorf("%s at %s: %v: %s", user, n.ip, err, out)
					}
				}
				if line := unknownUser.FindString(n.log()); c.by == byName && line != "" {
					t.Errorf("a valid user was logged as unknown: %s", line)
				}
			}
			if len(home.messages(c.neighbour)) != 2 || len(next.messages(c.account)) != 2 {
				t.Error("a message has not reached its owner")
			}
			for n, foreign := range map[*node]string{home: c.account, next: c.neighbour} {
				if out, err := n.doveadm("user", foreign).CombinedOutput(); err == nil {
					t.Errorf("%s would open %s: %s", n.ip, foreign, out)
				}
			}
		})
	}
}

func TestMailReachesATestAccountThatNoPassdbFinds(t *testing.T) {
	require.Real(t)
	t.Parallel()
	config := db("passdb", "own", "FILE/empty"+goOn) + userdb() + include
	home, next := newNode(t, config).addUsers(probe).start(), newNode(t, config).addUsers(probe).start()
	home.follow(byName, probe, home, next)
	next.follow(byName, probe, home, next)
	if !home.mustLogin("lmtp", probe).deliver() || !next.mustLogin("lmtp", probe).deliver() || len(next.messages(probe)) != 2 {
		t.Error("a message has not reached its owner")
	}
}

// withIncludeOfTheLastRelease writes the include that computes no suffix.
func (n *node) withIncludeOfTheLastRelease() *node {
	n.put("roster.conf", "")
	return n
}

func TestTheIncludeOfTheLastReleaseStaysUntilATableAsksForTheTestGroup(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := newNode(t, correct()).addUsers(probe).withIncludeOfTheLastRelease().start().own(all)
	wantGuard := func(when string, separates bool) {
		t.Helper()
		if g := n.Guard(t.Context(), nil); !g.GetProven() || g.GetSeparatesTests() != separates || len(n.Review(t.Context()).Gaps) > 0 {
			t.Fatalf("%s: %v", when, g)
		}
	}
	n.routeTo(n, none).mustLogin("imap", ann)
	wantGuard("before the table", false)
	if n.includeSeparates() {
		t.Error("the include has changed")
	}

	n.follow(byName, probe, n, n)
	wantGuard("before the reload", false)
	n.mustLogin("imap", bob)
	if n.login("imap", probe, "pw").ok() {
		t.Error("it cannot tell the test account from the others, and opens it")
	}

	n.reload()
	wantGuard("after the reload", true)
	n.mustLogin("imap", probe)
	n.mustLogin("imap", ann)
}

func TestTheIncludeAlsoFollowsFilesWithoutTheLineForTheSuffix(t *testing.T) {
	require.Real(t)
	t.Parallel()
	first, owner := newNode(t, correct()).start(), newNode(t, correct()).start()
	owner.own(all).routeTo(owner, none)
	first.own(none).routeTo(owner, none)
	for _, n := range []*node{first, owner} {
		for _, file := range []string{ownedFile, routesFile} {
			text, err := os.ReadFile(n.path(file))
			must(t, err)
			must(t, n.publish(t.Context(), file, &version{}, file, func() string { return strings.ReplaceAll(string(text), testsKey(""), "unused-") }))
		}
	}
	first.mustLogin("imap", ann)
}
