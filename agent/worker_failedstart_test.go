package agent

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/agent/decide"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/internal/slice"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestARealDaemonThatExitsAtEachStartKeepsItsFailure(t *testing.T) {
	require.Real(t)
	for name, hasPort := range map[string]bool{"with a port": true, "a task, which serves while it runs": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newScriptedHost(t, DriverProcess, "")
			dir, d := filepath.Dir(h.init), h.cfg.Daemons[0]
			d.Check, d.Process = nil, &filev1.ProcessConfig{Argv: []string{"/bin/sh", "-c", `cd "$0"; echo start >>log; [ -e repaired ] && exec sleep 600; sleep 0.3; exit 7`, dir}}
			if hasPort {
				at := netip.MustParseAddrPort(loopback.FreeAddress(t))
				d.Services[0].Endpoints = []*filev1.EndpointConfig{{Host: at.Addr().String(), Port: uint32(at.Port()), Tls: v1.Tls_TLS_NONE}}
			}
			h.cfg.Probe = nil
			h.member.sendSet(set(1, "imap", serving))
			h.start()
			checkWarns := func() bool {
				found, err := Inspect(t.Context(), h.cfg)
				return err == nil && slice.Find(found.GetDaemons()[0].GetNotices(), (*v1.Notice).GetCode, decide.WarnStartFailed) != nil
			}
			var times []time.Time
			h.await("three attempts have failed", func() bool {
				r := h.report("imap")
				fails := r.GetState() == v1.ServiceState_SERVICE_STATE_FAILING
				if fails && strings.Contains(r.GetDetail(), "7") {
					times = append(times, r.GetChangeTime().AsTime())
				} else if hasPort && len(times) > 0 && !fails {
					t.Fatalf("after a failure, the report is %v", r)
				}
				return fails && h.count("start") >= 3
			})
			if times = slices.CompactFunc(times, time.Time.Equal); len(times) != 1 {
				t.Errorf("it has failed since %v; want one time", times)
			}
			h.await("agent check names the failure", checkWarns)
			if !hasPort {
				if err := os.WriteFile(filepath.Join(dir, "repaired"), nil, 0o600); err != nil {
					t.Fatal(err)
				}
				h.await("the failure is over", func() bool { return h.hasState("imap", isServing)() && !checkWarns() })
			}
		})
	}
}
