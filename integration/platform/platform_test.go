// Package platform compares what clients and Roster make of faults and planned work, on the mail
// hosts of integration/rig/platform.
package platform

import (
	"testing"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
)

func TestMain(m *testing.M) { cluster.Main(m) }

// fixture is a platform with the steps that several of these tests share.
type fixture struct{ *platform.Platform }

// start is like platform.Start.
func start(t *testing.T, options platform.Options) *fixture {
	return fixtureOf(platform.Start(t, options))
}

// boot is like platform.New.
func boot(t *testing.T, options platform.Options) *fixture {
	return fixtureOf(platform.New(t, options))
}

func fixtureOf(p *platform.Platform) *fixture {
	if p == nil {
		return nil
	}
	return &fixture{p}
}

func TestAnAdoptedHostKeepsItsAliasesQuotaAndFilters(t *testing.T) {
	require.Long(t)
	for _, directory := range []platform.Directory{platform.SQL, platform.LDAP, platform.MariaDB} {
		t.Run(string(directory), func(t *testing.T) {
			t.Parallel()
			p := start(t, platform.Options{Hosts: 1, Directory: directory, Rspamd: directory == platform.MariaDB})
			if p == nil {
				return
			}
			p.Hosts[0].Sh(`"$ROSTER" agent check`)
			c := p.Client()
			p.Must(c.Work())

			if err := c.HandIn(p.NewMessage(platform.Far, "nobody@"+accounts.Domain)); testmail.Code(err) != 550 {
				t.Errorf("mail for an unknown user: %v", err)
			}
			if err := c.HandIn(p.NewMessage(platform.Far, accounts.Full)); testmail.Code(err) != 552 {
				t.Errorf("mail for a full mailbox: %v", err)
			}
			p.Must(c.Receive(accounts.Locked))
			if c.Read(accounts.Locked) == nil {
				t.Error("a locked user has logged in")
			}

			spam := p.NewMessage(platform.Far, p.NextUser())
			spam.Text = "X-Junk: yes\r\n" + spam.Text
			p.Must(c.HandIn(spam))
			p.Must(p.AwaitStored(spam, spam.To, ".Junk"))
		})
	}
}
