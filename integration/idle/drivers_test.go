package idle

import (
	"net"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
	filev1 "roster/proto/roster/file/v1"
)

// No drain here may need its whole hour.
func TestEveryDriverEndsQuietSessionsAndLetsAnUploadFinish(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	c := site.Enter(t, cluster.Options{Members: 1, Heartbeat: time.Second / 2})
	if c == nil {
		return
	}
	var nodes []cluster.Node
	for id, change := range map[string]func(*filev1.DaemonConfig, *daemons.Instance, *netns.Host){
		"gate":  func(d *filev1.DaemonConfig, _ *daemons.Instance, _ *netns.Host) { d.Process.Apply = nil },
		"apply": func(*filev1.DaemonConfig, *daemons.Instance, *netns.Host) {},
		"exec": func(d *filev1.DaemonConfig, i *daemons.Instance, _ *netns.Host) {
			d.Driver, d.Process, d.Exec = "exec", nil, i.Scripts()
		},
		"external": func(d *filev1.DaemonConfig, i *daemons.Instance, host *netns.Host) {
			d.Driver, d.Process = "external", nil
			host.Run("sh", "-c", `"$0" start >/dev/null 2>&1`, i.Scripts().GetStart()[0])
		},
	} {
		node, dovecot := c.AddDovecot(id)
		change(node.Daemons[0], dovecot, c.Hosts[id])
		nodes = append(nodes, node)
	}
	dovecots := len(nodes)
	for _, id := range []string{"builtin", "stays"} {
		node := c.AddHost(id)
		node.Services = []cluster.Service{{Name: "imap", Port: 143}}
		nodes = append(nodes, node)
	}
	c.Populate(nodes...)
	apply := func(name, size string) {
		c.ApplyAccepting(c.File(name+".yaml", "name: "+name+`
policy: {drain_delay: 0s, max_moving: 100%}
services: [{name: imap, drain_idle: 3s, drain_timeout: 1h}]
pools: [{name: imap, services: [imap], `+size+"}]\n")).OK(t)
		c.Settled(bound, name)
	}
	apply("all", "all: true")

	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	open, uploads := make(map[string]*testmail.IMAP), make(chan error, dovecots)
	for _, n := range nodes[:dovecots] {
		address := net.JoinHostPort(n.Host, "143")
		quiet, err := login(address, "ann")
		must(err)
		must(quiet.Begin("IDLE"))
		busy, err := login(address, "ben")
		must(err)
		open[n.ID+", quiet"], open[n.ID+", after its upload"] = quiet, busy
		go func() { uploads <- upload(busy, []byte("Subject: slow\r\n\r\nA text in several pieces.\r\n"), 7) }()
	}
	testmail.Hold(t, net.JoinHostPort(nodes[dovecots].Host, "143"))

	began := time.Now()
	apply("one", "count: 1, nodes: [stays]")
	t.Logf("the change took %v", time.Since(began).Round(time.Second))
	for range dovecots {
		must(<-uploads)
	}
	for name, s := range open {
		must(s.SetDeadline(time.Now().Add(bound)))
		if !s.EndsWithGoodbye() {
			t.Errorf("%s: no goodbye", name)
		}
	}
}
