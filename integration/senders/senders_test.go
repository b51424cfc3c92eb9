// Package senders checks that only a node which receivers accept begins to send. The senders and
// the receiver are Postfix, and the name server is Knot.
package senders

import (
	"fmt"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	"roster/proto/reasons"
)

func TestMain(m *testing.M) { cluster.Main(m) }

// mail-2 has no PTR record, and SPF refuses mail-3. The others pass by the cluster's own record.
const records = `
example.org. TXT "v=spf1 -ip4:192.0.2.13 include:_spf.cluster.example.org -all"
example.test. MX 10 mx.example.test.
mx.example.test. A 192.0.2.1
mail-1.example.test. A 192.0.2.11
mail-2.example.test. A 192.0.2.12
mail-3.example.test. A 192.0.2.13
mail-4.example.test. A 192.0.2.14
11.2.0.192.in-addr.arpa. PTR mail-1.example.test.
13.2.0.192.in-addr.arpa. PTR mail-3.example.test.
14.2.0.192.in-addr.arpa. PTR mail-4.example.test.
`

const topology = `name: out
policy: {down_after: 6s, safe_mode_above: 100%}
dns: {zone: cluster.example.org, ttl: 1s}
services: [{name: smtp-outbound, domains: [example.org]}]
pools: [{name: out, services: [smtp-outbound], count: 1, nodes: [mail-1]}]
`

func TestOnlyANodeThatReceiversAcceptStandsIn(t *testing.T) {
	require.Long(t)
	s := newFixture(t)
	if s == nil {
		return
	}
	s.CLI("topology", "apply", "-f", s.File("out.yaml", topology), "--yes").OK(t)
	cluster.Until(t, bound, "mail-1 passes its checks, and starts", func() error {
		session, err := testmail.Greet(s.nodes[1].host.Address + ":2525")
		if err != nil {
			return err
		}
		return session.Quit()
	})
	s.submit("first")
	s.arrives("first", 1)
	s.refuses(2, "cannot find your hostname")
	s.refuses(3, "SPF")

	s.lose(1)
	s.submit("second")
	s.arrives("second", 4)

	s.lose(4)
	s.submit("third")
	const missing = "12.2.0.192.in-addr.arpa. PTR mail-2.example.test."
	s.Until(bound, "status says which record to create", func(status *cluster.Status) error {
		if status.Ready()["smtp-outbound"] > 0 || status.Nodes[3].State != "down" ||
			!status.Sentences.Include(reasons.SenderFault, "mail-2", "create the record `"+missing+"`") {
			return fmt.Errorf("%s: %s", status.State, status.Sentences)
		}
		return nil
	})
	s.awaitQueue(s.front, messages)

	t.Run("the mail leaves when the record exists", func(t *testing.T) {
		require.SlowPart(t) // the next check is up to a minute away
		s := *s
		s.t = t
		s.publish(records + missing)
		s.arrives("third", 2)
	})
}

// refuses checks that the mail of a node would bounce.
func (s *fixture) refuses(node int, why string) {
	s.t.Helper()
	client, err := testmail.Dialer{Connect: s.nodes[node].host.Dial, Patience: bound}.SMTP(internet + ":25")
	s.must(err)
	defer func() { _ = client.Close() }()
	s.must(client.Do(250, "MAIL FROM:<sender@example.org>"))
	if err := client.Do(250, "RCPT TO:<zoe@example.test>"); testmail.Code(err) != 550 || !strings.Contains(err.Error(), why) {
		s.t.Fatalf("the receiver answers mail-%d with %v", node, err)
	}
}
