package web

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
)

// mail-1 serves. The check of mail-2 runs while its daemon is stopped, and mail-3 has no check.
func TestThePageSaysWhichSparesAreKnownToWork(t *testing.T) {
	require.Long(t)
	require.Browser(t)
	t.Parallel()
	c := cluster.New(t, cluster.Options{Members: 1, Heartbeat: time.Second / 2})
	var nodes []cluster.Node
	for i := range 3 {
		n := cluster.Builtin(t, fmt.Sprintf("mail-%d", i+1), "a", "a1", "imap")
		n.Daemons = []*filev1.DaemonConfig{{
			Name: "other", Driver: "process", Services: []*filev1.ServiceConfig{{Name: "smtp-outbound"}},
			Process: &filev1.ProcessConfig{Argv: []string{"sh", "-c", `while [ -e "$0" ]; do sleep 1; done`, c.Dir}, Queue: []string{"echo", "0"}},
			Sender:  &filev1.SenderConfig{RelayHost: "relay.test"},
		}}
		nodes = append(nodes, n)
	}
	nodes[1].Daemons[0].Check = &filev1.CheckConfig{Command: []string{"test", "!", "-e", c.Dir + "/broken"}, Interval: durationpb.New(time.Second)}
	c.StartAgents(bound, nodes...)
	c.CLI("topology", "apply", "--yes", "-f", c.File("t.yaml", "name: t\npools: [{name: out, services: [smtp-outbound], count: 1}]\n")).OK(t)
	c.Settled(bound, "t")

	const lines = `[...document.querySelectorAll("#spares p")].map((e) => e.textContent.split(";")[0]).join(" | ")`
	b := openBrowser(t)
	b.open(pageOf(t, c, "viewer"))
	b.untilValue(lines, "Known to work: mail-2 | Not known to work: mail-3")
	c.File("broken", "")
	b.untilValue(lines, "Sick: mail-2 | Not known to work: mail-3")
	b.shows("#spares", "its check fails while its daemon is stopped")
}
