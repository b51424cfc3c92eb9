package trust

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/client"
	"roster/client/identity"
	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

func TestRevocationHoldsOnEveryMember(t *testing.T) {
	require.Long(t)
	t.Parallel()
	c := cluster.New(t, cluster.Options{Validity: time.Hour})
	c.StartAgents(bound, cluster.Node{ID: "node-1"})

	anna, bert := createUser(t, c, "anna"), createUser(t, c, "bert")
	var watches []<-chan error
	for _, m := range c.Members {
		watches = append(watches, watch(t, c, anna, m.Address))
	}
	others := watch(t, c, bert, c.Members[0].Address)
	c.CLI("certs", "revoke", "user/anna", "--yes").OK(t)
	for i, ended := range watches {
		select {
		case err := <-ended:
			t.Logf("the watch on %s ended: %v", c.Members[i].Name, err)
		case <-time.After(bound):
			t.Errorf("the watch on %s goes on", c.Members[i].Name)
		}
		refused(t, c, anna, c.Members[i])
	}
	select {
	case err := <-others:
		t.Errorf("the watch of another user ended: %v", err)
	default:
	}

	t.Run("a member that is stopped is named, and learns it later", func(t *testing.T) {
		leader := c.Leader(bound)
		stopped := c.Members[0]
		if stopped == leader {
			stopped = c.Members[1]
		}
		stopped.Kill()
		r := c.CLI("certs", "revoke", "user/bert", "--yes", "--timeout", "3s")
		if r.Code != 3 || !strings.Contains(r.Stderr, stopped.Name) || strings.Contains(r.Stderr, leader.Name) {
			t.Errorf("%s must be named: %s", stopped.Name, r)
		}
		refused(t, c, bert, leader)
		stopped.Start()
		c.CLI("certs", "revoke", "user/bert", "--yes").OK(t)
		refused(t, c, bert, stopped)
	})

	t.Run("a removed node's agent is refused", func(t *testing.T) {
		agent := identity.In(filepath.Join(c.Dir, "data-node-1"))
		_, public, err := identity.NewKey()
		if err != nil {
			t.Fatal(err)
		}
		renew := func() error {
			ctx, cancel := context.WithTimeout(context.Background(), bound)
			defer cancel()
			_, err := connect(t, c, agent).RenewCertificate(ctx, public)
			return err
		}
		if err := renew(); err != nil {
			t.Fatalf("before the removal: %v", err)
		}
		c.CLI("node", "remove", "node-1", "--yes", "--force").OK(t)
		cluster.Until(t, bound, "the members refuse it a new certificate", func() error {
			if err := renew(); client.Reason(err) != "REVOKED" {
				return fmt.Errorf("got %w", err)
			}
			return nil
		})
	})
}

// createUser returns the certificate of a new operator.
func createUser(t *testing.T, c *cluster.Cluster, name string) identity.Files {
	t.Helper()
	dir := filepath.Join(c.Dir, name)
	c.CLI("user", "create", name, "--role", "operator", "--out", dir).OK(t)
	return identity.In(dir)
}

// watch opens a watch on one member. The channel gets the error that ends it.
func watch(t *testing.T, c *cluster.Cluster, files identity.Files, member string) <-chan error {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	stream, err := v1.NewEventServiceClient(connect(t, c, files, member)).WatchEvents(ctx, &v1.WatchEventsRequest{})
	if err == nil {
		_, err = stream.Recv()
	}
	if err != nil {
		t.Fatalf("watch events: %v", err)
	}
	ended := make(chan error, 1)
	go func() {
		for err == nil {
			_, err = stream.Recv()
		}
		ended <- err
	}()
	return ended
}

// refused fails the test unless a member refuses a new connection with this certificate.
func refused(t *testing.T, c *cluster.Cluster, files identity.Files, by *cluster.Member) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), bound)
	defer cancel()
	_, err := v1.NewNodeServiceClient(connect(t, c, files, by.Address)).ListNodes(ctx, &v1.ListNodesRequest{})
	if client.Reason(err) != "REVOKED" {
		t.Errorf("%s and a revoked certificate: %v", by.Name, err)
	}
}
