package stalwart_test

import (
	"errors"
	"net/http"
	"testing"

	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

func TestASettingThatFailsAReloadIsFoundWithoutPublishingOthers(t *testing.T) {
	require.Real(t)
	if _, inside := netns.Enter(t); !inside { // there, no lookup reaches a name server
		return
	}
	n, web := imapNode(t, func(s settings) {
		s.users("boss")
		s.update("x:Coordinator", program.Object{"@type": "Redis", "url": s.redis})
	})
	d := n.driver()
	n.set(d, imapOpen)
	n.works(d)
	leases := func() int {
		all, err := n.manage().List("x:ClusterNode")
		n.must(err)
		return len(all)
	}
	leasesBefore := leases()
	awaitWarning := func(want bool) {
		n.eventually("the warning follows the setting", func() error {
			got := notice(n.observe(d), "STALWART_RELOAD_FAILS")
			if (got != nil) != want {
				return errors.New("the warning is: " + got.GetText())
			}
			t.Log(got.GetText())
			return nil
		})
	}
	n.manage().create("x:MtaMilter", program.Object{n.server.Name("MtaMilter.host"): "127.0.0.1", "port": 11332, "stages": program.Object{"data": true}})
	for range 20 { // the lookups run beside the observations
		awaitWarning(false)
	}

	n.manage().update("x:Metrics", program.Object{"prometheus": program.Object{"@type": "Enabled"}})
	milter := n.manage().create("x:MtaMilter", program.Object{n.server.Name("MtaMilter.host"): "old-filter.invalid", "port": 11332,
		"stages": program.Object{"data": true}, "enable": program.Object{"else": "false"}})
	awaitWarning(true)
	n.must(n.manage().Destroy("x:MtaMilter", milter))
	awaitWarning(false)

	if leases() != leasesBefore {
		t.Error("another process has started, which locks the search tables")
	}

	hasMetrics := func() bool {
		got, err := http.Get("http://" + loopback.Address(web) + "/metrics/prometheus")
		n.must(err)
		n.must(got.Body.Close())
		http.DefaultClient.CloseIdleConnections()
		return got.StatusCode == http.StatusOK
	}
	for range 20 {
		if n.observe(d); hasMetrics() {
			t.Fatal("the test published a saved setting")
		}
	}
	n.manage().create("x:Action", program.Object{"@type": "ReloadSettings"})
	if !hasMetrics() {
		t.Error("a reload does not publish that setting either")
	}
}
