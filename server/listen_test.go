package server

import (
	"log/slog"
	"net"
	"net/netip"
	"testing"
)

func TestAMemberStaysOnLoopbackIfAnotherProgramHasItsPort(t *testing.T) {
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer proxy.Close()
	_, taken, _ := net.SplitHostPort(proxy.Addr().String())
	m := &Member{log: slog.New(slog.DiscardHandler)}
	for given, want := range map[string]string{"m1.test:" + taken: "m1.test:" + taken, "m1.test:0": ":0"} {
		if got := m.widen(given, netip.MustParseAddr("127.0.1.1")); got != want {
			t.Errorf("%s listens at %s", given, got)
		}
	}
}
