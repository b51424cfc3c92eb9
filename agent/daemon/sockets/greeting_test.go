package sockets

import (
	"io"
	"net"
	"testing"
	"time"

	"roster/integration/rig/await"
	v1 "roster/proto/roster/v1"
)

// listening returns an endpoint, and a function that opens a connection to it.
func listening(t testing.TB, host string) (at []*v1.Endpoint, connect func() (client, server net.Conn)) {
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return []*v1.Endpoint{{Host: host, Port: uint32(l.Addr().(*net.TCPAddr).Port)}}, func() (client, server net.Conn) {
		if client, err = net.Dial("tcp", l.Addr().String()); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = client.Close() })
		if server, err = l.Accept(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = server.Close() })
		return client, server
	}
}

func TestAClientIsUngreetedUntilTheServersFirstByte(t *testing.T) {
	at, connect := listening(t, "127.0.0.1")
	_, connectElsewhere := listening(t, "127.0.0.1")
	connectElsewhere()
	began := time.Now()
	client, server := connect()
	_, _ = io.WriteString(client, "PROXY UNKNOWN\r\n")
	await.True(t, time.Minute, "one client waits, and its age grows", func() bool {
		ages := Ungreeted(at)
		return len(ages) == 1 && ages[0] > 50*time.Millisecond
	})
	if age := Ungreeted(at)[0]; age > time.Since(began)+time.Second {
		t.Errorf("it has waited since before it connected: %v", age)
	}
	_, _ = io.WriteString(server, "220-")
	if ages := Ungreeted(at); len(ages) > 0 {
		t.Errorf("after the first bytes: %v", ages)
	}
}

func TestUngreetedClientsAreFoundAtEachPortAndInBothFamilies(t *testing.T) {
	hosts := []string{"127.0.0.1", "127.0.0.1", "127.0.0.1"}
	if l, err := net.Listen("tcp", "[::1]:0"); err == nil { // some hosts have no IPv6
		hosts[1] = "::1"
		_ = l.Close()
	}
	var all []*v1.Endpoint
	for _, host := range hosts {
		at, connect := listening(t, host)
		connect()
		all = append(all, at...)
	}
	if ages := Ungreeted(all); len(ages) != len(all) {
		t.Errorf("at %v: %v", all, ages)
	}
}

func BenchmarkUngreeted(b *testing.B) {
	busy, connect := listening(b, "127.0.0.1")
	quiet, _ := listening(b, "127.0.0.1")
	look := func(name string, at []*v1.Endpoint) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Ungreeted(at)
			}
		})
	}
	look("no-sessions", quiet)
	for range 9000 { // each takes two files
		_, server := connect()
		_, _ = io.WriteString(server, "220 mx\r\n")
	}
	look("9000-at-another-port", quiet)
	look("9000-at-the-port", busy)
}
