package screen

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestProgressIsRareInAPipeAndLeavesNothingOnATerminal(t *testing.T) {
	for _, c := range []struct {
		inPlace bool
		takes   time.Duration
		want    string
	}{
		{false, 900 * time.Millisecond, ""},
		{false, 25 * time.Second, "first (1s)\nfirst (11s)\nsecond (21s)\n"},
		{true, 50 * time.Millisecond, ""},
		{true, 250 * time.Millisecond, "\r\x1b[Kfirst (0s)\r\x1b[Ksecond (0s)\r\x1b[K"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			p := startProgress(&out, c.inPlace, "first")
			<-time.After(c.takes / 2)
			p.Set("second")
			<-time.After(c.takes / 2)
			p.Close()
			if out.String() != c.want {
				t.Errorf("terminal %v, %v: got %q, want %q", c.inPlace, c.takes, out.String(), c.want)
			}
		})
	}
}
