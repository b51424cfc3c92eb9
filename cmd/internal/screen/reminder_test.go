package screen

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyACommandThatWaitsBreaksASilence(t *testing.T) {
	for waits, want := range map[bool]int{false: 1, true: 4} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			s := New(&out)
			for range 100 {
				if err := s.Draw(Frame{Notes: []string{"imap drains"}, Waits: waits}); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)
			}
			if got := strings.Count(out.String(), "imap drains\n"); got != want {
				t.Errorf("%d lines in 100 s, want %d:\n%s", got, want, &out)
			}
		})
	}
}
