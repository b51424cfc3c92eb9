package trust

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/client/identity"
	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	"roster/proto/hostport"
	"roster/proto/pause"
	"roster/proto/reasons"
)

func TestAClusterOf050WithoutCertificatesPagesUntilItHasAnAuthority(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	old, _ := cluster.Release(t, "../..", "0.5.0")
	current := cluster.Binary(t)
	t.Setenv("ROSTER_BINARY", old)
	c := cluster.Prepare(t, cluster.Options{Members: 1, Plain: true, HTTP: true})
	m := c.Members[0]
	cluster.Run(t, append([]string{"init", "--cluster", c.Name, "--profile", "relaxed"}, m.Place()...)...).OK(t)
	m.Start()
	a := c.StartAgents(bound, cluster.Mailhost(t, loopback.Dir(t), "mail-1", "a", "a1"))[0]
	c.CLI("topology", "apply", "--yes", "-f", c.File("one.yaml", "name: one\npools: [{name: all, services: [imap, smtp-inbound], all: true}]")).OK(t)
	c.Settled(bound, "one")
	imap, smtp := hostport.Join(loopback.Host, uint32(a.Node.Services[0].Port)), hostport.Join(loopback.Host, uint32(a.Node.Services[1].Port))
	session := testmail.Hold(t, imap)
	defer session.Close()
	if err := session.Login("ann", daemons.Password); err != nil {
		t.Fatal(err)
	}
	defer keepWorking(t, imap, smtp)()

	t.Setenv("ROSTER_BINARY", current)
	m.Replace(current)
	a.Replace(current)
	c.Until(bound, "status names the fix", func(s *cluster.Status) error {
		if s.State == "ok" || !s.Sentences.Include(reasons.NoCertificates) || s.Ready()["imap"] != 1 {
			return fmt.Errorf("it is %s: %v", s.State, s.Sentences)
		}
		return nil
	})
	c.AwaitMetric(bound, m.HTTPAddress, identity.Files{}, "roster_unsafe", 1)

	// The test has no units, and its folders are not those of the package.
	env := []string{"XDG_CONFIG_HOME=" + t.TempDir(), "ROSTER_MEMBERS=" + m.Address}
	run := func(args ...string) cluster.Result { return cluster.RunWith(t, env, args...) }
	steps := run(append(printed(t, run("status").Stdout, "ca create"), "--data", m.Data)...).OK(t)
	m.Replace(current)
	var token cluster.Result
	cluster.Until(t, bound, "the member has its authority", func() error {
		if token = run(printed(t, steps.Stdout, "token create agent --uses \\d+")...); token.Code != 0 {
			return errors.New(token.String())
		}
		return nil
	})
	env = append(env, "ROSTER_TOKEN="+strings.TrimSpace(token.Stdout))
	cluster.Until(t, bound, "the node is silent, and joins", func() error {
		if r := run(append(printed(t, token.Stderr, "agent join -"), "--config", a.Config)...); r.Code != 0 {
			return errors.New(r.String())
		}
		return nil
	})
	a.Replace(current) // as --start does

	cluster.Until(t, bound, "status is OK", func() error {
		if r := run("status", "--check"); r.Code != 0 {
			return errors.New(r.String())
		}
		return nil
	})
	c.AwaitMetric(bound, m.HTTPAddress, c.Admin(), "roster_unsafe", 0)
	if r := c.CLI("freeze", "--for", "1h", "--reason", "another account"); r.Code == 0 {
		t.Error("a caller without a certificate has frozen the cluster")
	}
	if err := session.Do("NOOP"); err != nil {
		t.Errorf("the session has ended: %v", err)
	}
}

// printed returns the arguments of a command that an output names.
func printed(t *testing.T, output, pattern string) []string {
	t.Helper()
	found := regexp.MustCompile("roster (" + pattern + ")").FindStringSubmatch(strings.Join(strings.Fields(output), " "))
	if found == nil {
		t.Fatalf("`roster %s` is missing in:\n%s", pattern, output)
	}
	return strings.Fields(found[1])
}

// keepWorking lets a client open its mailbox and greet the MTA until stop. No attempt may fail.
func keepWorking(t *testing.T, imap, smtp string) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var client sync.WaitGroup
	client.Go(func() {
		for pause.For(ctx, 200*time.Millisecond) {
			mta, err := testmail.Greet(smtp)
			if err == nil {
				err = mta.Quit()
			}
			if err := errors.Join(err, testmail.Visit(imap, "ann")); err != nil {
				t.Errorf("a client has failed: %v", err)
			}
		}
	})
	return func() { cancel(); client.Wait() }
}
