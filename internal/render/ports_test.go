package render

import (
	"testing"
	"time"

	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

func TestAPortFailsIfItStaysClosedOrOneClientKeepsWaiting(t *testing.T) {
	file := File{ports: []offeredPort{{&v1.BalancerPort{Port: 143}, "0.0.0.0"}}}
	open := func(waiting ...string) Listening { return Listening{Listens: true, Waiting: waiting} }
	var ports Ports
	for second, step := range []struct {
		seen Listening
		// want is empty while nothing may be reported.
		want string
	}{
		{open(), "open"},
		{Listening{}, ""}, {open(), "open"}, // a restart
		{Listening{}, ""}, {Listening{}, ""}, {Listening{}, "closed"},
		{open("a"), "open"}, {open("b"), "open"}, {open("c"), "open"}, {open("d"), "open"}, // it is busy
		{open("d", "e"), "open"}, {open("d"), "open"}, {open("d"), "stalled"},
		{open(), "open"},
	} {
		all, settled := ports.Observe(file, func(string, uint32) Listening { return step.seen }, time.Unix(int64(second), 0))
		if got := enum.Word(all[0].GetState()); settled != (step.want != "") || settled && got != step.want {
			t.Errorf("second %d: the port is %s, settled %v; want %q", second, got, settled, step.want)
		}
	}
}

func TestOthersDialABalancerAtItsOwnAddress(t *testing.T) {
	host := Host{Source: func(string) string { return "10.0.0.8" }}
	for _, c := range []struct{ bind, node, want string }{
		{"0.0.0.0", "10.0.0.11", "10.0.0.8"},
		{"192.0.2.1", "10.0.0.11", "192.0.2.1"},
		{"127.0.0.1", "10.0.0.11", ""},
		{"0.0.0.0", "127.0.0.1", "127.0.0.1"},
	} {
		config := &Config{Backends: []*Backend{{Servers: []Server{{Host: c.node, Address: c.node + ":143"}}}}}
		if got := config.hostForOthers(c.bind, host); got != c.want {
			t.Errorf("at %s with a node at %s: %q, want %q", c.bind, c.node, got, c.want)
		}
	}
}
