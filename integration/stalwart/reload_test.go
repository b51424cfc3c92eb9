package stalwart

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/internal/mail/taskreload"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

type finding struct {
	Cause            cluster.Reason
	Effects, Actions cluster.Reasons
}

type statusFindings struct {
	State    string
	Findings []finding
}

func (s *mailSite) findings() (status statusFindings, err error) {
	err = s.JSON(&status, "status", "--timeout", "20s")
	return status, err
}

// awaitFirstFinding waits until the first finding has the warning about a reload, with the wrong setting.
func (s *mailSite) awaitFirstFinding(state string) {
	s.t.Helper()
	began := time.Now()
	cluster.Until(s.t, bound, "status names the setting first, and is "+state, func() error {
		status, err := s.findings()
		if err != nil {
			return err
		}
		if status.State == state && len(status.Findings) > 0 {
			first := append(cluster.Reasons{status.Findings[0].Cause}, status.Findings[0].Actions...)
			if first.Include(reasons.AgentWarns, taskreload.Fails) {
				return nil
			}
		}
		return fmt.Errorf("it is %+v", status)
	})
	took, short := time.Since(began), s.CLI("status").Stdout
	if s.t.Logf("after %v:\n%s", took.Round(time.Second/10), short); !strings.Contains(short, "MtaMilter") {
		s.t.Error("it does not name the setting")
	}
}

func TestStatusNamesTheSettingThatStopsAFailover(t *testing.T) {
	require.Long(t)
	cluster.UseDefaultProbes(t)
	s, status, far := scenario{nodes: 5, model: "service-specific"}.sending(t)
	if s == nil {
		return
	}
	s.adjust = func(t *v1.Topology) { t.Name, t.Policy.DownAfter = "quick", durationpb.New(10*time.Second) }
	s.begin("service-specific")
	s.settle("quick")
	sender := status.Services["smtp-outbound"].Nodes[0]
	s.awaitRunning("outboundMta", []string{sender})
	processes := s.processes()

	settings := program.Settings{Base: "http://" + front("jmap"), Password: password}
	milter, err := settings.Create("x:MtaMilter", program.Object{s.servers.Name("MtaMilter.host"): "old-filter.invalid", "port": 11332,
		"stages": program.Object{"data": true}, "enable": program.Object{"else": "false"}})
	if err != nil {
		t.Fatal(err)
	}
	s.awaitFirstFinding("ok")

	s.Hosts[sender].Crash()
	delete(processes, sender)
	s.Until(bound, "a stand-in fails", func(now *cluster.Status) error {
		if !now.Sentences.Include(reasons.ServiceNotReady, "smtp-outbound") {
			return fmt.Errorf("status has %v", now.Sentences)
		}
		return nil
	})
	s.awaitFirstFinding("floor_broken")
	cluster.Until(t, bound, "submission has moved", func() error { return submit(netns.Hub, "zoe@example.net", "meanwhile") })
	far.got(t, []string{"meanwhile"})

	if err := settings.Destroy("x:MtaMilter", milter); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	s.Until(bound, "another node sends, and the warning ends", func(now *cluster.Status) error {
		out := now.Services["smtp-outbound"]
		if out.Ready == 0 || slices.Contains(out.Nodes, sender) || now.Sentences.Include(reasons.AgentWarns, taskreload.Fails) {
			return fmt.Errorf("status has %v", now.Sentences)
		}
		return nil
	})
	t.Logf("the task had moved %v after the setting was deleted", time.Since(began).Round(time.Second/10))
	if now := s.processes(); !reflect.DeepEqual(now, processes) {
		t.Errorf("mail servers were restarted: %v, before %v", now, processes)
	}
}
