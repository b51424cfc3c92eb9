package stalwart_test

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
)

func TestASettingThatFailsAReloadIsFoundWithoutPublishingOthers(t *testing.T) {
	require.Real(t)
	n, web := imapNode(t, func(s settings) {
		s.users("boss")
		s.update("x:Coordinator", program.Object{"@type": "Redis", "url": s.redis})
	})
	n.config.Program = filepath.Join(t.TempDir(), "stalwart")
	n.must(os.Symlink(server.Path, n.config.Program))
	d := n.driver()
	n.set(d, imapOpen)
	n.gives(d, checkpart.StoreWrite, nil)
	n.must(os.Remove(n.config.Program)) // the test must not run a program that was installed later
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
	awaitWarning(false)

	n.manage().update("x:Metrics", program.Object{"prometheus": program.Object{"@type": "Enabled"}})
	milter := n.manage().create("x:MtaMilter", program.Object{"hostname": "old-filter.invalid", "port": 11332,
		"stages": program.Object{"data": true}, "enable": program.Object{"else": "false"}})
	awaitWarning(true)
	n.must(n.manage().Destroy("x:MtaMilter", milter))
	awaitWarning(false)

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
