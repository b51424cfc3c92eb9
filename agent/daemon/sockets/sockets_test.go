package sockets

import (
	"errors"
	"net"
	"os"
	"slices"
	"strconv"
	"syscall"
	"testing"

	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

func TestRowsOfTheKernelsSocketTableAreRead(t *testing.T) {
	const tail = " 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 12345 1 x"
	for row, want := range map[string]string{
		"  0: 0100007F:008F" + tail:                         "127.0.0.1",
		"  0: 00000000:008F" + tail:                         "0.0.0.0",
		"  0: 00000000000000000000000001000000:008F" + tail: "::1",
		"  0: 0000000000000000FFFF00000100007F:008F" + tail: "127.0.0.1",
	} {
		s, ok := parse(row, Listening)
		if !ok || s.IP.String() != want || s.Port != 143 || s.Inode != "12345" {
			t.Errorf("%s: %+v %t", row, s, ok)
		}
		if _, ok := parse(row, Established); ok {
			t.Errorf("%s: a listener was read as a session", row)
		}
	}
}

func endpoint(host string, port int) []*v1.Endpoint {
	return []*v1.Endpoint{{Host: host, Port: uint32(port)}}
}

func listen(t *testing.T, address string) (l net.Listener, port int) {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l, l.Addr().(*net.TCPAddr).Port
}

func TestAListenerIsFoundByItsEndpointAndItsProcess(t *testing.T) {
	l, port := listen(t, "127.0.0.1:0")
	found, err := At(Listening, endpoint("127.0.0.1", port))
	if err != nil || len(found) != 1 || found[0].Address() != l.Addr().String() {
		t.Fatalf("%v, %v", found, err)
	}
	if !Held(os.Getpid(), found) || Held(os.Getppid(), found) {
		t.Fatal("it is held by this process alone")
	}
}

func TestTheKernelsTableAsTextHasTheSameSockets(t *testing.T) {
	_, port := listen(t, "127.0.0.1:0")
	_, port6 := listen(t, "[::]:0")
	at := append(endpoint("127.0.0.1", port), endpoint("::1", port6)...)
	same := func(a, b Socket) bool { return a.Address() == b.Address() && a.Inode == b.Inode }
	asked, err := listFromDiag(Listening)
	text, err2 := listFromProc(Listening)
	if err := errors.Join(err, err2); err != nil || len(Among(asked, at)) != 2 || !slices.EqualFunc(Among(asked, at), Among(text, at), same) {
		t.Fatalf("%v\n%v\n%v", err, asked, text)
	}
}

func TestAnEndpointIsAtItsOwnAddressesOnly(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	_ = network
	_, local := listen(t, "127.0.0.1:0")
	_, hub := listen(t, netns.Hub+":0")
	_, every := listen(t, ":0")
	for _, c := range []struct {
		host              string
		local, hub, every bool
	}{
		{host: "127.0.0.1", local: true, every: true},
		{host: "localhost", local: true, every: true},
		{host: "127.0.0.2", every: true},
		{host: netns.Hub, hub: true, every: true},
		{host: netns.HubIPv6, every: true},
		// This host has neither address. So the endpoint means every address
		// except loopback.
		{host: "192.0.2.1", hub: true, every: true},
		{host: "mail.invalid", hub: true, every: true},
	} {
		for port, want := range map[int]bool{local: c.local, hub: c.hub, every: c.every} {
			found, err := At(Listening, endpoint(c.host, port))
			if err != nil || (len(found) == 1) != want {
				t.Errorf("%s:%d: %v, %v; want one: %t", c.host, port, found, err, want)
			}
		}
	}
}

func TestConnectionsAreEndedFromThisSide(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	client := network.Host()
	if err := CanDestroy(); err != nil {
		t.Fatal(err)
	}
	// If a socket listens at every address, the kernel lists its IPv4
	// connections as IPv6.
	for bound, dialed := range map[string]string{netns.Hub: netns.Hub, "[" + netns.HubIPv6 + "]": netns.HubIPv6, "": netns.Hub} {
		l, port := listen(t, bound+":0")
		var conns []net.Conn
		for range 3 {
			conn, err := client.Dial(net.JoinHostPort(dialed, strconv.Itoa(port)))
			if err != nil {
				t.Fatal(err)
			}
			accepted, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = conn.Close(); _ = accepted.Close() })
			conns = append(conns, conn)
		}
		for _, c := range []struct{ port, most, ended, left int }{
			{port: port + 1, most: 9, ended: 0, left: 3},
			{port: port, most: 2, ended: 2, left: 1},
			{port: port, most: 9, ended: 1, left: 0},
			{port: port, most: 9, ended: 0, left: 0},
		} {
			if n, err := Destroy(endpoint(dialed, c.port), c.most); err != nil || n != c.ended {
				t.Errorf("%q: ended %d, %v; want %d", bound, n, err, c.ended)
			}
			if left, err := At(Established, endpoint(dialed, port)); err != nil || len(left) != c.left {
				t.Errorf("%q: left %v, %v; want %d", bound, left, err, c.left)
			}
		}
		for _, conn := range conns {
			if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("%q: the client sees %v, want a reset", bound, err)
			}
		}
	}
}

func TestTheKernelListsTheWholeRangeOfPortsAndNoMore(t *testing.T) {
	var ports []uint32
	for range 4 {
		_, port := listen(t, "127.0.0.1:0")
		ports = append(ports, uint32(port))
	}
	slices.Sort(ports)
	found, err := listFromDiag(Listening, ports[2], ports[1])
	for i, want := range []int{0, 1, 1, 0} {
		if got := len(Among(found, endpoint("127.0.0.1", int(ports[i])))); got != want || err != nil {
			t.Errorf("port %d of %v has %d listeners: %v", i, ports, got, err)
		}
	}
}
