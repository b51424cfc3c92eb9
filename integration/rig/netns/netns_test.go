package netns

import (
	"net"
	"testing"

	"roster/integration/rig/require"
)

func TestANewHostDoesNotCutOffAnother(t *testing.T) {
	require.Real(t)
	n, ok := Enter(t)
	if !ok {
		return
	}
	listener, err := net.Listen("tcp", Hub+":143")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }() // it has accepted nothing
	connect := n.Host().Argv("timeout", "10", "bash", "-c", "echo >/dev/tcp/"+Hub+"/143")
	n.Host()
	n.run("ip", "link", "set", "host2", "address", "02:00:00:00:00:03")
	n.run(connect...)
	n.Host()
	n.run("ip", "link", "set", "host3", "address", "02:00:00:00:00:02")
	n.run(connect...)
}
