package sockets

import (
	"net"
	"testing"
	"time"

	"roster/integration/rig/await"
	v1 "roster/proto/roster/v1"
)

func TestClientsWaitUntilTheyAreAccepted(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	at := []*v1.Endpoint{{Host: "127.0.0.1", Port: uint32(l.Addr().(*net.TCPAddr).Port)}}
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	await.True(t, time.Minute, "one client waits", func() bool { return Waiting(at) == 1 })
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if n := Waiting(at); n != 0 {
		t.Errorf("%d clients wait", n)
	}
}
