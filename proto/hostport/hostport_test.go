package hostport_test

import (
	"strings"
	"testing"

	"roster/proto/hostport"
)

func TestTheErrorOfAnInvalidAddressHasAFix(t *testing.T) {
	for address, want := range map[string]string{
		"mail.example.net:7401":  "",
		"10.0.0.1:7401":          "",
		"[2001:db8::1]:7401":     "",
		"::1:29000":              "write [::1]:29000",
		"2001:db8::1:7401":       "write [2001:db8::1]:7401",
		"[2001:db8::1]7401":      "as 10.0.0.1:7401",
		"[::1]":                  "write [::1]:PORT",
		"::1":                    "write [::1]:PORT",
		"mail.example.net":       "write mail.example.net:PORT",
		"http://10.0.0.1:7401":   "as 10.0.0.1:7401",
		"":                       "as 10.0.0.1:7401",
		":7401":                  "no host",
		"10.0.0.1:imap":          "1 to 65535",
		"10.0.0.1:0":             "1 to 65535",
		"[::]:7401":              "every address",
		"0.0.0.0:7401":           "every address",
		"fe80::1%eth0:7401":      "write [fe80::1%eth0]:7401",
		"mail.example.net:74010": "1 to 65535",
	} {
		err := hostport.Check(address)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", address, err, want)
		}
	}
}

func TestAHostIsTheSameInEverySpellingAndLoopbackIsNone(t *testing.T) {
	for _, same := range [][]string{
		{"mail-1.example.org", "Mail-1.Example.Org", "mail-1.example.org."},
		{"10.0.0.1", "::ffff:10.0.0.1"},
		{"2001:db8::1", "2001:DB8:0::1"},
		{"", "127.0.0.1", "127.0.0.9", "::1", "localhost", "LOCALHOST.", "mail.localhost", "0.0.0.0", "::", "::ffff:127.0.0.1"},
	} {
		for _, host := range same {
			if got := hostport.Machine(host); got != hostport.Machine(same[0]) {
				t.Errorf("%q is %q, and %q is %q", host, got, same[0], hostport.Machine(same[0]))
			}
		}
	}
	if hostport.Machine("10.0.0.1") == hostport.Machine("10.0.0.11") || hostport.Machine("10.0.0.1") == "" {
		t.Error("hosts that differ are one")
	}
}
