package failover

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
	filev1 "roster/proto/roster/file/v1"
)

// fixture is a cluster of Dovecots. A backoff and replace_after both take five minutes, which is longer than
// site.Bound. So no test passes only because one of them has ended.
type fixture struct {
	*site.Site
	t        *testing.T
	dovecots map[string]*daemons.Instance
	// downAfter is that of the next topology.
	downAfter time.Duration
}

// newFixture starts the nodes mail-1, mail-2 and so on, one for each store. It returns nil in the test's own
// process, which runs the test again in its own network.
func newFixture(t *testing.T, stores ...string) *fixture {
	t.Helper()
	require.Daemons(t)
	s := site.Enter(t, site.OwnAuthority())
	if s == nil {
		return nil
	}
	f := &fixture{Site: s, t: t, dovecots: map[string]*daemons.Instance{}, downAfter: site.DownAfter}
	password := s.File("password", daemons.Password)
	f.must(os.Chmod(password, 0o600))
	var nodes []cluster.Node
	for i, store := range stores {
		n, dovecot := s.AddDovecot(fmt.Sprint("mail-", i+1))
		n.Daemons[0].Storage = store
		n.Daemons[0].Check = &filev1.CheckConfig{User: "check", PasswordFile: password, Interval: durationpb.New(2 * time.Second)}
		n.Services = []cluster.Service{{Name: "jmap", Port: 8080, Path: "/jmap"}}
		nodes, f.dovecots[n.ID] = append(nodes, n), dovecot
	}
	s.Populate(nodes...)
	return f
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// apply applies a topology with these pools, and waits until it has settled.
func (f *fixture) apply(pools string) {
	f.t.Helper()
	const text = `
name: t
policy: {down_after: %s, return_after: %s, drain_delay: 4s}
dns: {zone: cluster.test, ttl: 2s}
pools: [%s]
`
	f.Apply("t", f.File("t.yaml", fmt.Sprintf(text, f.downAfter, site.ReturnAfter, pools)))
}

// loseStore makes the mailboxes unreadable for the Dovecots of some nodes.
func (f *fixture) loseStore(ids ...string) (fix func()) {
	f.t.Helper()
	chmod := func(mode os.FileMode) {
		for _, id := range ids {
			f.must(os.Chmod(filepath.Join(f.dovecots[id].Dir, "mail"), mode))
		}
	}
	chmod(0)
	return func() { chmod(0o700) }
}

// serving waits until imap is assigned to exactly these nodes.
func (f *fixture) serving(want ...string) {
	f.t.Helper()
	cluster.Until(f.t, site.Bound, fmt.Sprint("imap is assigned to ", want), func() error {
		if got := site.NodesServing(f.MustAssignments(), "imap"); !slices.Equal(got, want) {
			return fmt.Errorf("it is assigned to %v", got)
		}
		return nil
	})
}

// named returns the nodes whose addresses a name of the zone has.
func (f *fixture) named(label string) (ids []string) {
	zone := dns.NewZoneParser(strings.NewReader(f.CLI("endpoint", "render", "--format", "zone").OK(f.t).Stdout), "", "")
	for record, more := zone.Next(); more; record, more = zone.Next() {
		a, isAddress := record.(*dns.A)
		if !isAddress || a.Hdr.Name != label+".cluster.test." {
			continue
		}
		for id, host := range f.Hosts {
			if host.Address == a.A.String() {
				ids = append(ids, id)
			}
		}
	}
	f.must(zone.Err())
	slices.Sort(ids)
	return ids
}

// clientsWork waits until a name leads to exactly these nodes, and a user can read mail on each. It prints how
// long that took.
func (f *fixture) clientsWork(label string, ids ...string) {
	f.t.Helper()
	began := time.Now()
	cluster.Until(f.t, site.Bound, fmt.Sprint(label, " leads to ", ids), func() error {
		if got := f.named(label); !slices.Equal(got, ids) {
			return fmt.Errorf("it leads to %v", got)
		}
		for _, id := range ids {
			if err := testmail.Visit(f.Hosts[id].Address+":143", "ann"); err != nil {
				return err
			}
		}
		return nil
	})
	f.t.Logf("after %s, all clients of %s work on %v", time.Since(began).Round(100*time.Millisecond), label, ids)
}
