package story

import (
	"strings"
	"testing"
	"time"
)

func TestAnExpectationHoldsOnlyIfTheRunShowsIt(t *testing.T) {
	seen := []Sighting{
		{"host mail-1 imap works", 0, 10 * time.Second},
		{"event node.drain mail-1", 5 * time.Second, 5 * time.Second},
		{"host mail-2 imap works", 8 * time.Second, Forever},
		{"host mail-1 imap works", 20 * time.Second, Forever},
	}
	for line, want := range map[string]bool{
		"expect event node.drain":                       true,
		"expect event node.drain mail-2":                false,
		"expect event node.drain mail-1 imap":           false,
		"expect event node.drain from=6s":               false,
		"expect event node.drain until=4s":              false,
		"expect never event node.drain":                 false,
		"expect never host mail-1 from=11s until=19s":   true,
		"expect always host mail-1 imap works":          false,
		"expect always host mail-2 imap works":          false,
		"expect always host mail-1 imap works until=9s": true,
		"expect always host * imap works":               true,
	} {
		s, err := Parse("f", []byte(strings.Replace(small, "-- t1", line+"\n-- t1", 1)))
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Expectations[0].Holds(seen); got != want || !strings.Contains(string(s.Format()), line+"\n") {
			t.Errorf("%s: holds is %v; the file is\n%s", line, got, s.Format())
		}
	}
}
