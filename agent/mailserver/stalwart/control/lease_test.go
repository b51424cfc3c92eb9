package control

import (
	"testing"
	"time"
)

func TestALeaseThatAnotherProcessWritesIsReported(t *testing.T) {
	began := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var w leaseWatch
	for _, step := range []struct {
		host    string
		renewed time.Duration
		warns   bool
	}{
		{"own", 0, false}, {"own", 30 * time.Minute, false},
		{"own", 40 * time.Minute, true}, // a second process with this name has started
		{"own", 70 * time.Minute, true}, {"own", 100 * time.Minute, false},
		{"other", 110 * time.Minute, true}, {"own", 130 * time.Minute, true},
	} {
		at := began.Add(step.renewed)
		if err := w.see([]lease{{Host: step.host, Renewed: at}}, "own", began, at); (err != nil) != step.warns {
			t.Errorf("%+v: %v", step, err)
		}
	}
}
