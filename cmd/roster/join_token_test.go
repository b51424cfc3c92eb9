package main

import (
	"bytes"
	"context"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"roster/client"
	"roster/client/identity"
	"roster/cmd/internal/view"
	"roster/integration/rig/loopback"
	"roster/integration/rig/testpty"
	v1 "roster/proto/roster/v1"
	"roster/server"
	"roster/server/trust/authority"
)

func TestAMemberWhoseCertificateWasRevokedJoinsAgainWithANewToken(t *testing.T) {
	t.Parallel() // it waits most of the time
	address, admin, _ := startMember(t)
	as := []string{"--member", address, "--ca", admin.CA, "--cert", admin.Cert, "--key", admin.Key, "--timeout", "1m"}
	place := memberFlags{dir: t.TempDir(), name: "m2", address: "127.0.0.1:1", raftAddress: "127.0.0.1:2"}
	join := func() []byte {
		t.Helper()
		token, err := verb(t, append([]string{"token", "create", "member"}, as...)...)
		if err != nil {
			t.Fatal(err)
		}
		sh := &shell{in: strings.NewReader(token), out: io.Discard, err: io.Discard, format: view.AsTable}
		parsed, err := memberToken(t.Context(), sh, []string{"-"})
		if err == nil {
			err = useMemberToken(t.Context(), sh, place, *parsed)
		}
		if err != nil {
			t.Fatal(err)
		}
		leaf, err := identity.In(place.dir).Leaf()
		if err != nil {
			t.Fatal(err)
		}
		return leaf.Raw
	}
	first := join()
	if again := join(); !bytes.Equal(first, again) {
		t.Error("a member with a valid certificate used the token")
	}
	config, err := identity.ClientTLS(admin, "")
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.New(client.Config{Members: []string{address}, TLS: config})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	limited, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := v1.NewRevocationServiceClient(c).RevokeCertificates(limited, &v1.RevokeCertificatesRequest{RequestId: c.RequestID(), Party: "member/m2"}); err != nil {
		t.Fatal(err)
	}
	if again := join(); bytes.Equal(first, again) {
		t.Error("the revoked certificate is still there")
	}
}

// startMember runs the only member of a cluster that has its own certificate authority. It
// returns its address, the admin's certificate and a function that stops it.
func startMember(t *testing.T) (string, identity.Files, func()) {
	t.Helper()
	dir, address := t.TempDir(), loopback.FreeAddress(t)
	if _, err := verb(t, "init", "--data", dir, "--cluster", "c", "--name", "m1", "--address", address, "--raft-address", loopback.FreeAddress(t), "--own-authority"); err != nil {
		t.Fatal(err)
	}
	member, err := server.New(server.Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); _ = member.Run(ctx) }()
	stop := func() { cancel(); <-done }
	t.Cleanup(stop)
	return address, identity.In(authority.AdminFolder(dir)), stop
}

func TestATokenNeedNotBeAnArgument(t *testing.T) {
	text := identity.Token{Role: identity.Agent, Cluster: "c", Members: []string{"m1:7401"}, Fingerprints: [][]byte{make([]byte, 32)}, Secret: make([]byte, 32)}.String()
	for name, c := range map[string]struct {
		variable string
		in       io.Reader
	}{
		"a variable": {text, strings.NewReader("")},
		"a pipe":     {"", strings.NewReader(text + "\n")},
		"a terminal": {"", testpty.With(t, text+"\n")},
	} {
		t.Setenv(tokenVariable, c.variable)
		sh := newShell()
		sh.in, sh.err = c.in, io.Discard
		if token, err := sh.parseToken(t.Context(), "-", identity.Agent); err != nil || token.String() != text {
			t.Errorf("%s: %v", name, err)
		}
		if os.Getenv(tokenVariable) != "" {
			t.Errorf("%s: the programs that a join starts would get the token", name)
		}
	}
}
