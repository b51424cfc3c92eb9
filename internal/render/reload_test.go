package render

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	v1 "roster/proto/roster/v1"
)

// greet answers each connection with one byte, and keeps it open until the test ends.
func greet(t *testing.T, port int) {
	l, err := net.Listen("tcp", loopback.Address(port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			defer func() { _ = conn.Close() }()
			_, _ = conn.Write([]byte("*"))
		}
	}()
}

// After a reload, all servers are up until their first check. Here that check is hours away.
func TestHAProxyDropsNoClientBeforeItHasCheckedItsServers(t *testing.T) {
	require.Real(t)
	require.HAProxy(t)
	ports := loopback.Ports(t, 9)
	var nodes []*v1.Node
	for i := 1; i <= 8; i++ {
		n := nodeOf(i, "", fmt.Sprint("imap:", ports[i]))
		n.Claims.Services[0].Endpoints[0].Host = loopback.Host
		nodes = append(nodes, n)
	}
	greet(t, ports[8])
	file, err := Named("haproxy")(inputOf(nodes...), allowing(Options{Fragment: true, Bind: []string{loopback.Host}, Ports: map[string]uint16{"imap": uint16(ports[0])}}))
	path := filepath.Join(t.TempDir(), "haproxy.cfg")
	if err == nil {
		err = os.WriteFile(path, []byte(strings.ReplaceAll(string(file.Text), "inter 2s downinter 500ms", "inter 24h")), 0o600)
	}
	proxy := exec.CommandContext(t.Context(), "haproxy", "-db", "-f", path)
	if err == nil {
		err = proxy.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = proxy.Wait() })
	for client := range 5 {
		var conn net.Conn
		await.Within(t, time.Minute, 20*time.Millisecond, "HAProxy listens", func() (err error) {
			conn, err = net.Dial("tcp", loopback.Address(ports[0]))
			return err
		})
		t.Cleanup(func() { _ = conn.Close() })
		if _, err := io.ReadFull(conn, make([]byte, 1)); err != nil {
			t.Errorf("client %d: %v", client, err)
		}
	}
}

// Without `balancer` in the agents' configs, each move is a reload. A client in IDLE stays for days.
func TestASessionOutlivesManyReloadsOfHAProxy(t *testing.T) {
	require.Long(t)
	require.Root(t)
	require.HAProxy(t)
	const reloads = 55
	ports := loopback.Ports(t, 2)
	l, err := net.Listen("tcp", loopback.Address(ports[1]))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go func() {
				_, _ = io.Copy(conn, io.MultiReader(strings.NewReader("* OK\r\n"), conn))
				_ = conn.Close()
			}()
		}
	}()
	o := allowing(Options{Bind: []string{loopback.Host}, Ports: map[string]uint16{"imap": uint16(ports[0])}, Socket: filepath.Join(t.TempDir(), "socket")})
	fileOf := func(node int) File {
		n := nodeOf(node, "", fmt.Sprint("imap:", ports[1]))
		n.Claims.Services[0].Endpoints[0].Host = loopback.Host
		file, err := Named("haproxy")(inputOf(n), o)
		if err != nil {
			t.Fatal(err)
		}
		return file
	}
	proxy := haproxy.Run(t, fileOf(0).Text, o.Socket)
	session, err := testmail.Dialer{}.Open(loopback.Address(ports[0]))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = session.Close() }()
	for i := 1; i <= reloads; i++ {
		written := session.WriteLine("still here")
		if _, err := session.ReadLine(); err != nil || written != nil {
			t.Fatalf("before reload %d: %v", i, errors.Join(written, err))
		}
		file := fileOf(i)
		proxy.Reload(file.Text, func() error { return new(Keeper).confirm(t.Context(), file, false) })
	}
}
