package platform

import (
	"errors"
	"net/textproto"
	"testing"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
)

func TestMain(m *testing.M) { cluster.Main(m) }

// refusedWith reports whether an SMTP server has answered with a code.
func refusedWith(err error, code int) bool {
	answer, ok := errors.AsType[*textproto.Error](err)
	return ok && answer.Code == code
}

func TestAnAdoptedHostKeepsItsAliasesQuotaAndFilters(t *testing.T) {
	require.Long(t)
	for _, directory := range []Directory{SQL, LDAP} {
		t.Run(string(directory), func(t *testing.T) {
			t.Parallel()
			p := Start(t, Options{Hosts: 1, Directory: directory})
			if p == nil {
				return
			}
			p.Hosts[0].Sh(`"$ROSTER" agent check`)
			c := p.Client()
			p.must(c.Work())

			if err := c.HandIn(p.NewMessage(Far, "nobody@"+accounts.Domain)); !refusedWith(err, 550) {
				t.Errorf("mail for an unknown user: %v", err)
			}
			if err := c.HandIn(p.NewMessage(Far, accounts.Full)); !refusedWith(err, 552) {
				t.Errorf("mail for a full mailbox: %v", err)
			}
			p.must(c.Receive(accounts.Locked))
			if c.Read(accounts.Locked) == nil {
				t.Error("a locked user has logged in")
			}

			spam := p.NewMessage(Far, p.NextUser())
			spam.Text = "X-Spam: yes\r\n" + spam.Text
			p.must(c.HandIn(spam))
			p.must(p.AwaitStored(spam, spam.To, ".Junk"))
		})
	}
}
