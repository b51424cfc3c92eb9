package diagnosis

import (
	"testing"
)

func TestOnlyFiguresAndOwnNamesMayDifferWithinOneFault(t *testing.T) {
	one, two := []string{"mail-1", "10.0.0.1", "2001:db8::1"}, []string{"mail-2", "10.0.0.2", "2001:db8::2"}
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"dial tcp 10.0.0.1:143: refused", "dial tcp 10.0.0.2:993: refused", true},
		{"dial tcp [2001:db8::1]:143: refused", "dial tcp [2001:db8::2]:143: refused", true},
		{"mail-1.example.org has no answer after 1m2.5s", "mail-2.example.org has no answer after 900ms", true},
		{"process 17 ended at 2026-05-04T03:00:00Z", "process 4711 ended at 2026-05-04T03:00:09Z", true},
		{"read tcp 10.9.0.1:5123->10.0.0.50:5432: reset", "read tcp 10.9.0.2:6001->10.0.0.50:5432: reset", true},
		{"check: the daemon does not work: daemon a: no store; fix: one", "no store; fix: another", true},
		{"/mnt/nfs1 is not mounted", "/mnt/nfs2 is not mounted", false},
		{"nfs-1 does not answer", "nfs-2 does not answer", false},
		{"dial tcp 10.0.0.50:5432: refused", "dial tcp 10.0.0.51:5432: refused", false},
		{"dial tcp db:5432: refused", "dial tcp db:6379: refused", false},
	} {
		if a, b := SharedFault(Read(c.a, nil), one), SharedFault(Read(c.b, nil), two); (a == b) != c.same {
			t.Errorf("%q and %q give %q and %q", c.a, c.b, a, b)
		}
	}
}
