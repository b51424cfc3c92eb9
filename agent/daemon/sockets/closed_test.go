package sockets

import (
	"net"
	"testing"
	"time"
)

func TestOnlyTheEndsOfTheChosenPortsArrive(t *testing.T) {
	ends, err := WatchEnds()
	if err != nil {
		t.Skipf("this kernel does not report connections that end: %v", err)
	}
	defer time.AfterFunc(time.Minute, func() { _ = ends.Close() }).Stop()
	defer ends.Close()
	listen := func() net.Listener {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
		return l
	}
	other, chosen := listen(), listen()
	port := chosen.Addr().(*net.TCPAddr).AddrPort().Port()
	ends.Only([]uint16{1, port})
	for _, l := range []net.Listener{other, chosen} {
		client, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		server, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		_, _ = client.Close(), server.Close()
	}
	for { // connections of other programs may have arrived before the filter
		visits, err := ends.Next()
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range visits {
			if v.Server.Port() == port {
				return
			}
			if a := other.Addr().String(); v.Server.String() == a || v.Client.String() == a {
				t.Errorf("%v arrived", v)
			}
		}
	}
}
