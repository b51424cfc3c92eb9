package stalwart_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"sync"
	"syscall"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/agent/host/procfs"
	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/local"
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

// The setup and each helper leave leases without a process, and Stalwart never renews those.
func TestContractACrashedStalwartStartsAgainBesideStaleLeases(t *testing.T) {
	require.Real(t)
	t.Parallel()
	inEachSeries(t, func(t *testing.T) {
		n, _ := imapNode(t, func(s settings) { s.users("boss") })
		d := n.driver()
		n.set(d, imapOpen)
		n.works(d)
		before := leaseIDs(n.objects("x:ClusterNode"))
		crashed, err := procfs.Find(int(n.observe(d).PID))
		n.must(errors.Join(err, crashed.Signal(syscall.SIGKILL), crashed.Wait(t.Context())))
		n.ageLeases()

		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		n.must(d.Set(ctx, imapOpen))
		n.works(d)
		if after := leaseIDs(n.objects("x:ClusterNode")); len(before) < 2 || !maps.Equal(after, before) {
			t.Errorf("the node ids are %v, and were %v", after, before)
		}
		if o := n.observe(d); warns(o, local.WarnNodeID) {
			t.Errorf("observed %+v", o)
		}
	})
}

func leaseIDs(leases []program.Object) map[any]any {
	ids := map[any]any{}
	for _, lease := range leases {
		ids[lease["hostname"]] = lease["nodeId"]
	}
	return ids
}
