package stalwart

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"roster/client/identity"
	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/internal/health"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// The store has no administrator, so the agents of 0.5.0 have turned the recovery administrator on.
func TestAClusterOf050WithTheRecoveryAdministratorPagesUntilItsNodesRestart(t *testing.T) {
	require.Long(t)
	s, _ := scenario{nodes: 3, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", as: program.PinnedBy050, release: "0.5.0", noRetries: true}.start(t)
	if s == nil {
		return
	}
	work := use(t, 0)
	metrics := hostport.Join(netns.Hub, uint32(loopback.Ports(t, 1)[0]))
	s.install()
	s.Members[0].Replace(cluster.Binary(t), "--http-listen", metrics)
	viewer := identity.Files(s.Certs("viewer", "prometheus"))
	s.awaitWarning("degraded", health.RecoveryAdmin, len(s.like))
	s.AwaitMetric(bound, metrics, viewer, "roster_unsafe", 1)
	fix := []string{"roster node drain NODE --wait", "roster node undrain NODE"}
	for _, command := range fix {
		cluster.Until(t, bound, "status has the fix of the new agents", func() error {
			if shown := strings.Join(strings.Fields(s.CLI("status").Stdout), " "); !strings.Contains(shown, command) {
				return fmt.Errorf("it lacks `%s`: %s", command, shown)
			}
			return nil
		})
	}

	recovery := program.Settings{Base: webScheme + front("jmap"), Password: password}
	own, err := recovery.Create("x:Domain", program.Object{"name": "host.test"})
	if err == nil {
		_, err = recovery.Create("x:Account", program.Object{"@type": "User", "name": "boss", "domainId": own, "roles": program.Object{"@type": "Admin"},
			"credentials": program.Object{"0": program.Object{"@type": "Password", "secret": program.CheapHash(password)}}})
	}
	if err != nil {
		t.Fatal(err)
	}
	nodes := slices.Sorted(maps.Keys(s.Hosts))
	for _, node := range nodes {
		for _, command := range fix {
			s.CLI(strings.Fields(strings.ReplaceAll(command, "NODE", node))[1:]...).OK(t)
		}
		s.settle("unified")
		s.proxy.AwaitFullWeight("imap", nodes...)
	}
	s.awaitWarning("ok", health.RecoveryAdmin, 0)
	s.AwaitMetric(bound, metrics, viewer, "roster_unsafe", 0)
	work.stop()
	if _, err := recovery.Create("x:Domain", program.Object{"name": "stranger.test"}); err == nil {
		t.Error("the recovery administrator still works from the network")
	}
}
