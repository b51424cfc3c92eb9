package loadfile

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/loopback"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
)

// scraped returns 100 minutes of metrics. The leader changes halfway, and ten minutes are NaN.
func scraped() []byte {
	var text []byte
	first := time.Now().Add(-2 * time.Hour).Unix()
	for m := range int64(100) {
		value := "9100.125"
		if m/10 == 2 {
			value = "NaN"
		}
		text = fmt.Appendf(text, "roster_service_load{instance=\"m%d\",metric=\"sessions\",service=\"imap\"} %s %d\n", m/50, value, first+60*m)
	}
	return append(text, "# EOF\n"...)
}

func TestTheManualsQueryToARealPrometheus(t *testing.T) {
	require.Long(t)
	require.Promtool(t)
	blocks := manual.Read(t, "../../..", "docs/operate/load.md").Blocks
	at := slices.IndexFunc(blocks, func(b manual.Block) bool {
		return strings.Contains(b.Text, Query) && strings.Contains(b.Text, "localhost:9090")
	})
	if at < 0 {
		t.Fatal("the page does not have the query")
	}
	address := loopback.Address(loopback.Range(t, 1))
	t.Chdir(t.TempDir())
	run := func(script string) string {
		out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return string(out)
	}
	if err := os.WriteFile("scraped", scraped(), 0o600); err != nil {
		t.Fatal(err)
	}
	run("promtool tsdb create-blocks-from openmetrics scraped data")
	server := exec.CommandContext(t.Context(), "prometheus", "--config.file=/dev/null", "--storage.tsdb.path=data", "--web.listen-address="+address)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	run("curl -fsS --retry 60 --retry-delay 1 --retry-connrefused http://" + address + "/-/ready")
	for _, script := range []string{
		strings.Replace(blocks[at].Text, "localhost:9090", address, 1) + "cat week.json",
		"promtool query range -o json --step 1m --start $(($(date +%s) - 86400)) http://" + address + " roster_service_load",
	} {
		load, err := read(run(script))
		if err != nil {
			t.Fatal(err)
		}
		s := load.Series[0]
		count, longest := load.Gaps(s)
		wrong := slices.ContainsFunc(s.Samples, func(s Sample) bool { return s.Value != 9100.125 })
		if s.Name != (Name{"imap", "sessions"}) || len(s.Samples) < 90 || wrong || count != 1 || longest.Length != 11*time.Minute {
			t.Errorf("%s: %v has %v", script, s.Name, s.Samples)
		}
	}
}
