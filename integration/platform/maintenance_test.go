package platform

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/proto/reasons"
)

func TestAMaintenanceThatBreaksHostsStopsAtTheFirst(t *testing.T) {
	require.Slow(t)
	for name, change := range map[string]string{
		"wrong-ldap-port":    ldapPort("398"),
		"milter-is-dead":     `kill -KILL "$(cat /run/opendkim.pid)"`,
		"store-is-read-only": "mount -o bind,ro " + platform.Store + " " + platform.Store,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if p := start(t, withLDAP); p != nil {
				rollOut(t, p, change)
			}
		})
	}
}

func rollOut(t *testing.T, p *fixture, change string) {
	await.Within(t, platform.Bound, time.Second, "all works before the maintenance", p.allWorks)
	changed, began := filepath.Join(p.Shared, "changed"), time.Now()
	work := fmt.Sprintf(`echo "$NAME" >>%s; %s`, changed, change)
	run := p.Background("maintenance", "maintenance", "run", "--yes", "--bake", "35s", "--", p.SSH(), "{node}", work)
	// A bake may wait five minutes for a service.
	await.True(t, 5*time.Minute+platform.Bound, "the maintenance ends", func() bool { return !run.Running() })
	t.Logf("after %.0f s:\n%s", time.Since(began).Seconds(), run.Output())

	text, err := os.ReadFile(changed)
	p.Must(err)
	if hosts := strings.Fields(string(text)); len(hosts) != 1 || run.ExitCode() == 0 {
		t.Errorf("the maintenance has changed %v, and exits with %d", hosts, run.ExitCode())
	}
	status, err := p.Status()
	p.Must(err)
	if !status.Sentences.Include(reasons.MaintenanceStopped) {
		t.Errorf("status is %s: %s", status.State, status.Sentences)
	}
	await.Within(t, platform.Bound, time.Second, "the balancer's clients work", p.balancedClientsWork)
}
