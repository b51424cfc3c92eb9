package stalwart_test

import (
	"fmt"
	"net/http"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/agent/daemon"
	"roster/agent/internal/mailserver/stalwart"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

func TestNodesThatStartTogetherServeEveryUser(t *testing.T) {
	require.Real(t)
	t.Parallel()
	freshCluster(t)
}

func TestTenFreshClustersServeEveryUser(t *testing.T) {
	require.Soak(t)
	for i := range 10 {
		t.Run(fmt.Sprint(i), freshCluster)
	}
}

// freshCluster starts five nodes at once in a new database. They share this host's ports.
func freshCluster(t *testing.T) {
	first, web := imapNode(t, func(s settings) { s.users("ann", "ben") })
	first.config.Env["FAKE_ROLES_PAUSE"] = "300ms"
	first.spec.Services = append(first.spec.Services[:0], claim("smtp-outbound"))
	var drivers []*stalwart.Driver
	var started sync.WaitGroup
	for i := range 5 {
		n := *first
		n.spec, n.config = specOf(t, first.spec.Services...), proto.CloneOf(first.config)
		n.spec.Node, n.config.Hostname = fmt.Sprint("mail-", i), fmt.Sprintf("mail-%d.example.test", i)
		d := n.driver()
		drivers = append(drivers, d)
		started.Go(func() {
			// Set would refuse the port for management that another node has opened.
			if err := stalwart.Prepare(t.Context(), d, func(env []string) { n.byHand(env...) }); err != nil {
				t.Error(err)
			}
		})
	}
	started.Wait()
	if t.Failed() {
		return
	}
	first.eventually("all nodes listen", func() error {
		if n := listenersAt(web); n != len(drivers) {
			return fmt.Errorf("%d listen", n)
		}
		return nil
	})
	for i := range 60 { // the kernel spreads the connections over the processes
		if user := []string{"ann", "ben"}[i%2] + "@example.test"; status(web, user) != http.StatusOK {
			t.Fatalf("a node refuses %s", user)
		}
	}
	if roles, err := first.manage().List("x:Role"); err != nil || len(roles) != 4 {
		t.Errorf("the default roles are %v, %v", roles, err)
	}
}

func TestAProcessOfTheLastReleaseReadsTheRolesAgain(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n, web := imapNode(t, func(s settings) {
		s.users("ann")
		// With these, Stalwart writes no defaults, and starts as if another process were writing them.
		s.create("x:Role", program.Object{"description": "User", "enabledPermissions": program.Object{"authenticate": true}})
	})
	n.spec.Services[0] = claim("jmap", web)
	n.config.ManagementPort = uint32(web)
	pid := n.byHand("STALWART_HOSTNAME="+n.config.Hostname, "STALWART_RECOVERY_ADMIN=admin:"+password, fmt.Sprint("ROSTER_MANAGEMENT_PORT=", web))
	d := n.driver()
	n.works(d)
	roles, _ := n.manage().List("x:Role")
	n.manage().update("x:Authentication", program.Object{"defaultUserRoleIds": program.Object{roles[0]: true}})
	if got := status(web, "ann@example.test"); got != http.StatusForbidden {
		t.Fatalf("before the repair, ann gets %d", got)
	}
	n.set(d, daemon.Set{"jmap": daemon.Open})
	if got, o := status(web, "ann@example.test"), n.observe(d); got != http.StatusOK || int(o.PID) != pid || o.Unfinished {
		t.Fatalf("ann gets %d, and process %d is now %+v", got, pid, o)
	}
}

func TestAStartTakesNoLeaseOfAnotherHost(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n, web := imapNode(t, func(s settings) { s.users("boss") })
	for _, other := range []string{"mail-2.example.test", "b.mail-2.example.test"} {
		if err := server.Prepare(n.config.Config, password, []string{"FAKE_STORE=" + n.store, "STALWART_HOSTNAME=" + other}, func(program.Settings) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	d := n.driver()
	for range 2 {
		n.ageLeases()
		n.set(d, imapOpen)
		n.works(d)
		if o := n.observe(d); warns(o, local.WarnNodeID) {
			t.Fatalf("observed %+v", o)
		}
		n.set(d, daemon.Set{})
	}
	n.ageLeases()
	n.config.Admin = "boss"
	n.byHand("STALWART_HOSTNAME=" + n.config.Hostname)
	n.spec = specOf(t, claim("jmap", web))
	d = n.open()
	n.works(d)
	if o := n.observe(d); !warns(o, local.WarnNodeID) {
		t.Fatalf("a process with the id of another name: %+v", o)
	}
}
