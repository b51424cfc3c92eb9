package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
	"roster/server"
	"roster/server/ports"
)

func TestAReplacementServesWhatTheLostMemberServed(t *testing.T) {
	require.Real(t)
	require.TLSClients(t)
	t.Parallel()
	const secret = "c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0LXNlY3I="
	const key = "hmac-sha256:roster:" + secret + "\n"
	c := startOwnCluster(t)
	c.addVoter("m2")
	lost := c.join("m3")
	lost.http = loopback.FreeAddress(t)
	lost.dns = server.DNSConfig{Listen: "127.0.0.1:0", AllowTransfer: []string{"127.0.0.1"}, KeyFile: writeFile(t, filepath.Join(t.TempDir(), "key"), key)}
	c.start(lost)
	portsOf := func(name string) *v1.MemberPorts {
		members := c.first.member.State().Members()
		if i := slices.IndexFunc(members, func(m *v1.Member) bool { return m.GetName() == name }); i >= 0 {
			return members[i].GetPorts()
		}
		return nil
	}
	c.until("the cluster knows the ports", func() bool { return portsOf("m3") != nil })
	if text := portsOf("m3").String(); strings.Contains(text, secret) {
		t.Errorf("the state has the key: %s", text)
	}
	lost.stop()
	if err := os.Remove(lost.dns.KeyFile); err != nil {
		t.Fatal(err)
	}

	next := c.newMember("m4")
	c.ok(next.with("join", c.token("member"), "--replace", "m3")...)
	c.start(next)
	if web, dns := next.member.HTTPAddress(), next.member.DNSAddress(); web != lost.http || dns == "" {
		t.Fatalf("the replacement listens at %q and %q", web, dns)
	}
	c.until("the replacement answers over HTTP", func() bool { return curlStatus(lost, c.adminDir()) == nil })
	c.until("the replacement can pass its ports on", func() bool { return portsOf("m4") != nil && portsOf("m3") == nil })
	own := portsOf("m4")
	if text, _ := os.ReadFile(own.GetDnsKeyFile()); string(text) != key || !slices.Equal(own.GetDnsAllowTransfer(), lost.dns.AllowTransfer) {
		t.Errorf("the replacement allows other transfers: %v", own)
	}

	next.stop()
	if err := os.Remove(ports.KeyFile(next.dir)); err != nil {
		t.Fatal(err)
	}
	next.http = loopback.FreeAddress(t)
	c.start(next)
	if got := [2]string{next.member.HTTPAddress(), next.member.DNSAddress()}; got != [2]string{next.http, ""} {
		t.Errorf("with a flag for HTTP, and without the key, it listens at %q", got)
	}
}
